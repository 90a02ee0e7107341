/** Named event counters. The command line adds up the totals of all seeds, so that an idle workload is noticed. */
export class EventCounters {
  readonly #counts = new Map<string, number>()

  /**
   * Adds `count` to a counter. With 0, the counter is listed although nothing happened.
   * @param name of the form `group: thing`
   */
  add(name: string, count = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + count)
  }

  addAll(counts: Readonly<Record<string, number>>): void {
    for (const [name, count] of Object.entries(counts)) this.add(name, count)
  }

  /** The counts by name, as a plain object that a worker process can send to its parent. */
  get counts(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#counts)
  }

  /** Formats the counters as one line for each group. A counter's group is the part of its name before ": ". */
  lines(): string[] {
    const groups = new Map<string, string[]>()
    for (const [name, count] of [...this.#counts].sort(([a], [b]) => (a < b ? -1 : 1))) {
      const [group = '', thing] = name.split(': ')
      groups.set(group, [...(groups.get(group) ?? []), `${count} ${thing}`])
    }
    return [...groups].map(([group, things]) => `${group}: ${things.join(', ')}`)
  }
}
