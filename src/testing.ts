/** `gokeydb/testing`: for the tests of applications. */
export { startCluster } from './testing/index.js'
export type { ClusterOptions, TestCluster } from './testing/index.js'
