import { toRevision } from '../../src/base/index.js'
import type { StoreParts } from '../../src/node/store/store-parts.js'
import { transact } from '../../src/node/store/transact.js'
import type { AnswerCallback, TransactionAnswer } from '../../src/ports/index.js'
import { expect, suite } from '../harness.js'

suite('a node whose map has not reached level 2 yet', ({ test }) => {
  test('tells when a key ends that was set through another node', () => {
    const found = { kind: 'value', value: Buffer.from('v'), revision: toRevision(3), expiresAtMs: 5000 } as const
    const gateway = { get: (_key: Uint8Array, _options: unknown, answer: AnswerCallback) => { answer({ ...found, ageMsMax: 0 }) } }
    const parts = { cluster: { map: {}, level: 1, whyLevelIsLow: () => '' }, gateway, turn: { nowMs: 0 } } as unknown as StoreParts
    const answers: TransactionAnswer[] = []
    transact(parts, { database: 0, checks: [], operations: [{ op: 'get', key: Buffer.from('k') }], onFailure: 'abort' }, { timeoutMs: 1000 }, (answer) => { answers.push(answer) })
    expect.equal(answers, [{ kind: 'committed', revision: 3, results: [found], ageMsMax: 0 }])
  })
})
