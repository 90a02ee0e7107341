import { readFileSync } from 'node:fs'
import { validateRuntime } from '../../src/runtime/index.ts'
import { expect, suite } from '../harness.ts'

suite('the JavaScript runtime', ({ test }) => {
  test('is accepted from the version that package.json names, and an older one is told what to install', () => {
    const { engines } = JSON.parse(readFileSync('package.json', 'utf8')) as { engines: { node: string } }
    const oldest = engines.node.replace('>=', '')
    for (const node of [oldest, '26.100.0', '27.0.0-nightly1']) expect.is(validateRuntime({ node }), undefined, node)
    for (const node of ['25.99.0', '26.9.0', '26.15.0'])
      expect.match(validateRuntime({ node }) ?? '', `needs Node.js ${oldest} or newer, but this is ${node}`)
  })
})
