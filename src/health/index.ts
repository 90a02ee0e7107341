/** What operators see of a cluster: the JSON that the web UI, `gokeydb check` and `gokeydb top` share. */
export type * from './activity.js'
export * from './election-tracker.js'
export type * from './facts.js'
export * from './remote-master-cache.js'
export * from './evaluate.js'
export type * from './overview.js'
export { TRANSFER_IDLE_MS_MAX, surveyedFacts } from './facts.js'
export { formatList } from './words.js'
