import { memoized } from '../../../base/index.js'

/** Converts a report to JSON. Fields that are `undefined` become `null` instead of being left out. */
export const toJson = (report: unknown): string =>
  JSON.stringify(report, (_name, value: unknown) => (value === undefined ? null : value))

/** The same as bytes. A report that the node gives to many clients is written once. */
export const jsonBytes = memoized((report: object): Uint8Array => Buffer.from(toJson(report)))
