/** Parses a Prometheus scrape into a map from each series (metric name and labels) to its value. */
export const samplesOf = (text: string): ReadonlyMap<string, number> =>
  new Map([...text.matchAll(/^(\w\S*) (\S+)$/gm)].map(([, series = '', value]) => [series, Number(value)]))
