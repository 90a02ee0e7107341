/** Converts a report to JSON. Fields that are `undefined` become `null` instead of being left out. */
export const toJson = (report: unknown): string => JSON.stringify(report, (_name, value: unknown) => value === undefined ? null : value)
