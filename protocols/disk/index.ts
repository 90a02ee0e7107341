export { decode, type MessageCodec } from '../message-codec.js'
export * from './codecs.generated.js'
export * from './limits.js'
export type * from './types.generated.js'
