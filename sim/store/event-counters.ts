/** Named event counters. The command line adds up the totals of all seeds, so that an idle workload is noticed. */
export class EventCounters {
  readonly #counts = new Map<string, number>()

  /** @param name of the form `group: thing`. With a `count` of 0, the name is listed although nothing happened. */
  add(name: string, count = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + count)
  }

  addAll(counts: Readonly<Record<string, number>>): void {
    for (const [name, count] of Object.entries(counts)) this.add(name, count)
  }

  /** Plain data, which a worker process can send. */
  get counts(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#counts)
  }

  /** One line for each group. */
  lines(): string[] {
    const groups = new Map<string, string[]>()
    for (const [name, count] of [...this.#counts].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const [group = '', thing] = name.split(': ')
      groups.set(group, [...(groups.get(group) ?? []), `${count} ${thing}`])
    }
    return [...groups].map(([group, things]) => `${group}: ${things.join(', ')}`)
  }
}
