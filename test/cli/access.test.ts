import { plainIfLocal } from '../../src/cli/ask-node.js'
import { expect, suite } from '../harness.js'

suite('what the command line presents to a node', ({ test }) => {
  test('goes without TLS only to a loopback address', () => {
    const local = ['https://127.0.0.1:1', 'https://127.9.9.9:1', 'https://[::1]:1', 'https://localhost:1']
    const others = ['https://10.0.0.1:1', 'https://127.example.com:1', 'https://localhost.example.com:1', 'https://localhost:1@example.com:1', 'https://[::12]:1', 'https://']
    expect.equal([...local, ...others].filter((url) => plainIfLocal(url) !== url), local)
  })
})
