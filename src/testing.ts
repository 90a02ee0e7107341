/** `gokeydb/testing`: for the tests of applications (`docs/how-to/test-your-code.md`). */
export { TestClock } from './embedded/index.js'
export { startCluster } from './testing/index.js'
export type { ClusterOptions, TestCluster } from './testing/index.js'
