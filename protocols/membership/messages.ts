export type * from './types.generated.js'
export type { Probe as ProbeHeader } from './types.generated.js'
