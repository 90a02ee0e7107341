/** The samples of a scrape, by their names and labels. */
export const samplesOf = (text: string): ReadonlyMap<string, number> =>
  new Map([...text.matchAll(/^(\w\S*) (\S+)$/gm)].map(([, series = '', value]) => [series, Number(value)]))
