import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { runInThisContext } from 'node:vm'
import { linkChunks } from '../../build/link-chunks.js'
import { BUNDLE_PATH } from '../../src/bundle.js'
import { expect, suite } from '../harness.js'

const CHUNKS = new Map([
  ['./main.js', 'import {\n  ran as seen\n} from "./shared.js";\nvar late = () => import("./late.js");\nexport {\n  seen,\n  late as load\n};'],
  ['./shared.js', 'var ran = ["shared"];\nexport {\n  ran\n};'],
  ['./effect.js', 'import { ran } from "./shared.js";\nran.push("effect");'],
  ['./late.js', 'import "./effect.js";\nimport "./effect.js";\nimport whole, { sep as one } from "node:path/posix";\nimport * as all from "node:path/posix";\nvar text = whole.sep + one + all.sep;\nexport {\n  text\n};']
])

suite('linked chunks', ({ test }) => {
  test('run once, when they are first imported, with every form of import', async () => {
    const loaded = { exports: { seen: [''], load: () => Promise.resolve({}) } }
    const define = runInThisContext(linkChunks(CHUNKS, './main.js')) as (require: NodeJS.Require, module: typeof loaded) => void
    define(createRequire(import.meta.url), loaded)
    expect.equal(loaded.exports.seen, ['shared'])
    expect.equal(await loaded.exports.load(), { text: '///' })
    expect.equal(loaded.exports.seen, ['shared', 'effect'])
  })

  test('leave no module in the bundle whose exports esbuild assigns later', () => {
    expect.is(readFileSync(BUNDLE_PATH, 'latin1').includes('__esm('), false)
  })
})
