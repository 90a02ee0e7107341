/** A node's disk: a log in files of its own, in front of a database (`DESIGN.md`). */
export { REFERRERS_RANGE } from './checkpoint-records.js'
export { segmentLogOptions } from './options.js'
export type { SegmentLogOptions } from './options.js'
export { beginsSegment, HEADER_BYTES } from './record.js'
export { isBefore, isReference } from './reference.js'
export type { Position } from './reference.js'
export { SegmentLog } from './segment-log.js'
export type { LogProgress } from './segment-log.js'
