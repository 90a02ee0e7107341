import type { ProgramStep } from '../../protocols/kv/index.ts'
import type { World } from '../../sim/world/world.ts'
import { decodeReply, type Reply } from '../../src/core/redis/index.ts'
import type { NodeParts } from '../../src/node/assembly.ts'
import type { ProgramResponse } from '../../src/ports/index.ts'
import type { AllParts } from './fake-context.ts'
import { callStore } from './store-world.ts'

export const OPTIONS = { timeoutMs: 20_000 }
export const stepOf = (words: string[]): ProgramStep => ({
  commands: [words],
  isTransaction: false,
  checks: [],
  tag: undefined,
  originReplies: []
})
export const replyOf = (response: ProgramResponse): Reply =>
  response.kind === 'ran' ? decodeReply(response.replies[0] ?? '') : response.detail.code
export const run = async (world: World, at: string, ...words: string[]): Promise<Reply> =>
  replyOf(
    await callStore<ProgramResponse>(world, at, (store, callback) => {
      store.run({ database: 1, protocol: 2, steps: [stepOf(words)] }, OPTIONS, callback)
    })
  )

export function partsOf(world: World, name: string): AllParts {
  const { parts } = world.node(name).driver as unknown as { readonly parts: NodeParts }
  return {
    ...parts.store.context,
    ...parts.partitions,
    ...parts.cluster,
    ...parts.integrity,
    ...parts.store,
    ...parts.control
  }
}
export const queuesOf = (world: World, name: string): AllParts['replicas']['queues'] =>
  partsOf(world, name).replicas.queues
export const masterOf = (world: World): string =>
  world.running().find(({ name }) => [...queuesOf(world, name).all()].some(({ replica }) => replica.isMaster))!.name
