import type { ProgramStep } from '../../protocols/kv/index.js'
import type { World } from '../../sim/world/world.js'
import { decodeReply, type Reply } from '../../src/core/programs/index.js'
import type { NodeParts } from '../../src/node/assembly.js'
import type { ProgramAnswer } from '../../src/ports/index.js'
import { called } from './store-world.js'

export const OPTIONS = { timeoutMs: 20_000 }
export const stepOf = (words: string[]): ProgramStep => ({
  commands: [words],
  isTransaction: false,
  checks: [],
  tag: undefined,
  originReplies: []
})
export const replyOf = (answer: ProgramAnswer): Reply =>
  answer.kind === 'ran' ? decodeReply(answer.replies[0] ?? '') : answer.detail.code
export const run = async (world: World, at: string, ...words: string[]): Promise<Reply> =>
  replyOf(
    await called<ProgramAnswer>(world, at, (store, answer) => {
      store.run({ database: 1, protocol: 2, steps: [stepOf(words)] }, OPTIONS, answer)
    })
  )

export const partsOf = (world: World, name: string): NodeParts =>
  (world.node(name).driver as unknown as { readonly parts: NodeParts }).parts
export const queuesOf = (world: World, name: string): NodeParts['replicas']['queues'] =>
  partsOf(world, name).replicas.queues
export const masterOf = (world: World): string =>
  world.running().find(({ name }) => [...queuesOf(world, name).all()].some(({ replica }) => replica.isMaster))!.name
