/** Puts a user's cluster through a table of failures, and says what each costs. */
export { planFailures } from './failures.ts'
export type { Failure } from './failures.ts'
export { measureImpact } from './impact.ts'
export type { FaultPeriod, Impact } from './impact.ts'
export { fetchLayout, LayoutError, readLayout, withZones } from './layout.ts'
export type { Layout } from './layout.ts'
export { buildRow, describeLayout, formatRows } from './table.ts'
