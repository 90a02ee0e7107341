/** Importing this file loads LevelDB's native addon, so only opening a database does. */
export { ClassicLevel } from 'classic-level'
export { Level } from 'level'
