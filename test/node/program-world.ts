import type { ProgramStep } from '../../protocols/kv/index.js'
import type { World } from '../../sim/world/world.js'
import { decodeReply, type Reply } from '../../src/core/programs/index.js'
import type { ProgramAnswer } from '../../src/ports/index.js'
import { called } from './store-world.js'

export const OPTIONS = { timeoutMs: 20_000 }
export const stepOf = (words: string[]): ProgramStep => ({
  commands: [words],
  isTransaction: false,
  checks: [],
  tag: undefined,
  answers: []
})
export const replyOf = (answer: ProgramAnswer): Reply =>
  answer.kind === 'ran' ? decodeReply(answer.replies[0] ?? '') : answer.detail.code
export const run = async (world: World, at: string, ...words: string[]): Promise<Reply> =>
  replyOf(
    await called<ProgramAnswer>(world, at, (store, answer) => {
      store.run({ database: 1, protocol: 2, steps: [stepOf(words)] }, OPTIONS, answer)
    })
  )
