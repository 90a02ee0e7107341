import { fileURLToPath } from 'node:url'

// connect-redis's tests come in its package and run unchanged. They were written for Bun, whose test functions are
// those of Vitest.
export default {
  resolve: {
    alias: { 'bun:test': 'vitest', './testdata/server': fileURLToPath(new URL('running-server.js', import.meta.url)) }
  },
  test: {
    include: ['keyv-suite/keyv.test.js', 'node_modules/connect-redis/index_test.ts'],
    exclude: [],
    server: { deps: { inline: [/connect-redis\/index(_test)?\.ts$/] } },
    testTimeout: 120_000
  }
}
