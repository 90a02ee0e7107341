export { startCluster } from './cluster.js'
export type { ClusterOptions, TestCluster } from './cluster.js'
