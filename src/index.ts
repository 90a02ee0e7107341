/** The package `gokeydb`: `open` runs a node inside your process, and `connect` uses a cluster over HTTP. */
export * from './client/database/public.js'
export type { ClientCertificate, ConnectOptions, Fetch } from './client/http/index.js'
export { connect, open } from './embedded/index.js'
export type { Logger, OpenOptions, ResourceLimits, TlsFiles, TuningOptions } from './embedded/index.js'
