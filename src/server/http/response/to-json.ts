import { memoize } from '../../../base/index.js'

/** Converts a report to JSON. Fields that are `undefined` become `null` instead of being left out. */
export const toJson = (report: unknown): string =>
  JSON.stringify(report, (_name, value: unknown) => (value === undefined ? null : value))

/** Like `toJson`, but returns bytes. Memoized, so a report for many clients is serialized once. */
export const jsonBytes = memoize((report: object): Uint8Array => Buffer.from(toJson(report)))
