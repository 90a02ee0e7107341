/** The facts about the started node that `gokeydb` reports when it is run without arguments. */
export interface Started {
  readonly dataDirectory: string
  readonly http: string
  /** Whether the data directory held no node before. */
  readonly isNew: boolean
  /**
   * Whether the node was given addresses to join. Even without arguments, such addresses can come from environment
   * variables.
   */
  readonly joins: boolean
  /** The number of nodes in `--expect`, if given. */
  readonly expectedCount?: number | undefined
}

/** The sentences for a person who typed `gokeydb` alone, and who may have expected help instead of a running node. */
export function welcomeLines({ dataDirectory, http, isNew, joins, expectedCount }: Started): readonly string[] {
  const what = !isNew
    ? 'started its node again'
    : expectedCount !== undefined
      ? `started a new node that joins a cluster, or bootstraps one of ${expectedCount}`
      : joins
        ? 'started a new node that joins a cluster'
        : 'bootstrapped a new cluster of one node'
  return [
    `gokeydb ${what}, with data in ${dataDirectory}, at ${http}.`,
    'Open that address in a browser to see it. Ctrl-C stops it, and "gokeydb --help" shows what else it can do.'
  ]
}
