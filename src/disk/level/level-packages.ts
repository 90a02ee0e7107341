/** Importing this file loads LevelDB's native addon, so it is imported only when a database is opened. */
export { ClassicLevel } from 'classic-level'
export { Level } from 'level'
