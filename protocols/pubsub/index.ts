export * from './codec.js'
export * from './limits.js'
export type { LinkItem, PubSubFrame } from './types.generated.js'
