/** The schemas of the reports. Only the HTTP server loads them; all other modules import their types from `..`. */
export * from './activity.ts'
export * from './cluster.ts'
export * from './lab.ts'
export * from './members.ts'
export * from './overview.ts'
export { described, named } from './shapes.ts'
export * from './status.ts'
