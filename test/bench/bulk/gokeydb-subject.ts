import { createReadStream, existsSync, readFileSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { ask, json, temporaryDirectory } from '../../process/processes.js'
import { startGoKeyDb } from '../../support/cluster.js'
import type { GoKeyDb } from '../../support/cluster.js'
import type { Input, Pair } from './input.js'
import { runWithFiles } from './subject.js'
import type { Decode, Subject } from './subject.js'

export const PARTITION_COUNT = 16

interface EntryJson {
  readonly key: string
  readonly value: string
  readonly encoding?: 'base64'
}

const pairOf = ({ key, value, encoding }: EntryJson): Pair => ({ key, value: Buffer.from(value, encoding) })

async function startEmpty(directory: string, main: string): Promise<GoKeyDb> {
  const system = await startGoKeyDb(directory, { nodes: 3, partitions: PARTITION_COUNT, via: 'master', main })
  await ask(system.set.base, 'DELETE', '/v1/kv/key-0') // the start has set it
  return system
}

/** Three nodes of one build, used through the commands of that build. */
export class GoKeyDbSubject implements Subject {
  system: GoKeyDb
  readonly #main: string
  readonly #directory: string
  /** The file to load. A build without `gokeydb import` loads through `redis-cli --pipe`. */
  readonly #source: string
  readonly #hasImport: boolean

  private constructor(system: GoKeyDb, { main, directory }: Record<'main' | 'directory', string>, input: Input) {
    this.system = system
    this.#main = main
    this.#directory = directory
    this.#hasImport = existsSync(join(dirname(main), 'cli/commands/import.js'))
    this.#source = input.file(this.#hasImport ? 'ndjson' : 'resp')
  }

  static async start(main: string, input: Input): Promise<GoKeyDbSubject> {
    const directory = temporaryDirectory()
    return new GoKeyDbSubject(await startEmpty(directory, main), { main, directory }, input)
  }

  get pids(): readonly number[] {
    return this.system.pids
  }

  get base(): string {
    return this.system.set.base
  }

  get #output(): string {
    return join(this.#directory, 'output')
  }

  get #backup(): string {
    return join(this.#directory, 'all.backup')
  }

  #command(...words: string[]): Promise<void> {
    const urls = this.system.urls.map((url) => `--url=${url}`)
    return runWithFiles([process.execPath, this.#main, ...words, ...urls], { output: this.#output })
  }

  load(): Promise<void> {
    if (this.#hasImport) return this.#command('import', this.#source)
    const files = { input: this.#source, output: this.#output }
    return runWithFiles(['redis-cli', '-p', new URL(this.base).port, '--pipe'], files)
  }

  async count(): Promise<number> {
    return ((await json(this.base, '/v1/databases/0')) as { keys: number }).keys
  }

  backUp(): Promise<void> {
    return this.#command('backup', this.#backup)
  }

  /** Replaces the cluster with an empty one. So the reads that follow check the load, the backup and the restore. */
  async prepareRestore(): Promise<() => Promise<void>> {
    await this.system.stop()
    rmSync(join(this.#directory, 'data'), { recursive: true })
    this.system = await startEmpty(this.#directory, this.#main)
    return () => this.#command('restore', this.#backup)
  }

  async scan(): Promise<Decode> {
    await this.#command('scan', '--json')
    const path = this.#output
    return async function* () {
      for await (const line of createInterface(createReadStream(path))) yield pairOf(JSON.parse(line) as EntryJson)
    }
  }

  async page(from: string, limit: number): Promise<Decode> {
    const { body } = await ask(this.base, 'GET', `/v1/kv?from=${from}&limit=${limit}`)
    return () => (JSON.parse(body) as { keys: EntryJson[] }).keys.map(pairOf)
  }

  async deletePrefix(prefix: string): Promise<number> {
    await this.#command('del', '--prefix', prefix, '--json')
    return (JSON.parse(readFileSync(this.#output, 'utf8')) as { deleted: number }).deleted
  }

  /** The sum of the series that begin with `name`, over all nodes. Undefined if the build has no such metric. */
  async metric(name: string): Promise<number | undefined> {
    const pages = await Promise.all(this.system.urls.map((url) => ask(url, 'GET', '/metrics')))
    const lines = pages.flatMap(({ body }) => body.split('\n')).filter((line) => line.startsWith(name))
    return lines.length === 0 ? undefined : lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0)
  }

  readBytes(): Promise<number | undefined> {
    return this.metric('gokeydb_range_read_bytes_total')
  }

  async stop(): Promise<void> {
    await this.system.stop()
    rmSync(this.#directory, { recursive: true })
  }
}
