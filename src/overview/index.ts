/** What operators see of a cluster: the JSON that the page, `gokeydb check` and `gokeydb top` share. */
export type * from './activity.js'
export type * from './overview.js'
