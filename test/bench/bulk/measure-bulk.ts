import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { Terminal } from '../../../src/cli/output/terminal.js'
import { barText } from '../../../src/cli/output/text.js'
import { requireProgram } from '../../acceptance/redis/programs.js'
import { MAIN } from '../../process/processes.js'
import { VALUE_BYTES } from '../../support/wrk.js'
import { UsageError } from '../../support/options.js'
import type { Options } from '../../support/options.js'
import type { Say } from '../session.js'
import { worksBesideClients } from './beside-clients.js'
import { startEtcdSubject } from './etcd-subject.js'
import { GoKeyDbSubject, PARTITION_COUNT } from './gokeydb-subject.js'
import { Input } from './input.js'
import { lineOf, numberText, Results, ROW_NAMES, SYSTEMS } from './results.js'
import type { RowName, SystemName, Works } from './results.js'
import type { Subject } from './subject.js'
import { SHARED_ROWS, worksOnAllKeys } from './whole-database.js'

/** The rows that are measured on one cluster. */
interface Round {
  readonly keyCount: number
  readonly system: SystemName
  readonly rows: readonly RowName[]
}

function chosen<Name extends string>(what: string, words: readonly string[], names: readonly Name[]): Name[] {
  const unknown = words.find((word) => !names.some((name) => name === word))
  if (unknown !== undefined) throw new UsageError(`the ${what} are ${names.join(', ')}, not "${unknown}"`)
  return names.filter((name) => words.length === 0 || words.includes(name))
}

/** Adds the rows that the chosen ones need. Only a scan shows that a load, a backup or a restore has the right keys. */
function roundsOf(keyCount: number, system: SystemName, rows: readonly RowName[]): Round[] {
  const needed = new Set(rows)
  if (needed.has('backup') || needed.has('restore')) needed.add('backup').add('restore')
  if (needed.has('load') || needed.has('restore')) needed.add('scan')
  if (SHARED_ROWS.some((row) => needed.has(row))) needed.add('load')
  const isOffered = (row: RowName): boolean => system === 'gokeydb' || (system === 'baseline' && row !== 'p99')
  return [
    SHARED_ROWS.filter((row) => needed.has(row)),
    rows.filter((row) => !SHARED_ROWS.includes(row) && isOffered(row))
  ].flatMap((some) => (some.length === 0 ? [] : { keyCount, system, rows: some }))
}

/** `npm run bench -- bulk`: work on many keys at once, beside etcd and beside another build. */
export async function measureBulk(options: Options, say: Say): Promise<void> {
  const sizes = options.numbers('--keys', [500_000], { min: 1000, max: 20_000_000 })
  const jobCount = options.number('--jobs', 100_000, { min: 2000 })
  const checkout = options.text('--against')
  const baseline = resolve(checkout ?? '', 'dist/src/main.js')
  const systems = chosen(
    'systems',
    options.text('--systems')?.split(',') ?? (checkout === undefined ? ['gokeydb', 'etcd'] : []),
    SYSTEMS
  )
  const results = new Results(!options.flag('--anew'))
  const rows = chosen('rows', options.words(), ROW_NAMES)
  if (systems.includes('baseline') && (checkout === undefined || !existsSync(baseline)))
    throw new UsageError('the baseline needs --against with the folder of another checkout that is built')
  if (systems.includes('etcd')) for (const program of ['etcd', 'etcdctl']) requireProgram(program)

  const start = async ({ system }: Round, input: Input): Promise<[Subject, Works]> => {
    if (system === 'etcd') {
      const etcd = await startEtcdSubject(input)
      return [etcd, worksOnAllKeys(etcd, input)]
    }
    const own = await GoKeyDbSubject.start(system === 'gokeydb' ? MAIN : baseline, input)
    return [own, { ...worksOnAllKeys(own, input), ...worksBesideClients(own, input, jobCount) }]
  }

  say(`three nodes each, ${PARTITION_COUNT} partitions, database 0, values of ${VALUE_BYTES} random bytes`)
  const rounds = sizes.flatMap((size) => systems.flatMap((system) => roundsOf(size, system, rows)))
  const progress = new Progress(rounds)
  let input: Input | undefined
  let path = 'no file'
  for (const round of rounds) {
    const { keyCount, system } = round
    progress.show(round, 'start')
    if (input?.keyCount !== keyCount) input = new Input(keyCount)
    const [subject, works] = await start(round, input)
    try {
      for (const row of round.rows) {
        progress.show(round, row)
        const measured = await works[row]?.()
        if (measured === undefined) continue
        const figure = { system, row, keyCount, date: new Date().toISOString(), ...measured }
        path = results.add(figure)
        progress.finish(round)
        say(lineOf(figure))
      }
    } finally {
      await subject.stop()
    }
  }
  for (const line of [...sizes.flatMap((size) => ['', ...results.table(size)]), '', ...results.growth()]) say(line)
  say(`written to ${path}, with plots beside it, in ${numberText(performance.now() / 1000)} s`)
}

/** A bar on stderr, if that is a terminal. Each row counts with its number of keys. */
class Progress {
  readonly #terminal = new Terminal(process.stderr)
  readonly #total: number
  #done = 0
  #timer: NodeJS.Timeout | undefined

  constructor(rounds: readonly Round[]) {
    this.#total = rounds.reduce((sum, { keyCount, rows }) => sum + keyCount * rows.length, 0)
  }

  show({ system, keyCount }: Round, step: string): void {
    const beganMs = performance.now()
    const draw = (): void => {
      const seconds = Math.round((performance.now() - beganMs) / 1000)
      this.#terminal.redraw?.(
        `${barText(this.#done / this.#total)} ${system}, ${numberText(keyCount)} keys, ${step}: ${seconds} s`
      )
    }
    clearInterval(this.#timer)
    this.#timer = setInterval(draw, 1000)
    draw()
  }

  /** A row is measured. Removes the bar, so that the next output takes its line. */
  finish({ keyCount }: Round): void {
    this.#done += keyCount
    clearInterval(this.#timer)
    this.#terminal.redraw?.('')
  }
}
