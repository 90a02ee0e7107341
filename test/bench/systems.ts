/** The systems that the benchmark can measure. To add one, add an entry to `SYSTEMS`. */
import { countText } from '../../src/base/index.ts'
import { run } from '../support/programs.ts'
import { MAIN, temporaryDirectory } from '../process/processes.ts'
import { startGoKeyDb } from '../support/gokeydb-system.ts'
import type { Layout } from '../support/gokeydb-system.ts'
import { prepareBuild } from '../support/builds.ts'
import { openDenoKv, requireBenchPackage } from '../support/deno-kv.ts'
import { startEtcd, startKvrocks, startRedis } from '../support/servers.ts'
import type { System } from '../support/system.ts'
import { BASELINE_COMMIT } from './ratchet.ts'
import type { SystemLauncher } from './runner.ts'

/** Starts a build of GoKeyDB. */
export type StartBuild = (directory: string, layout: Layout & { readonly main: string }) => Promise<System>

interface SystemRow {
  readonly about: string
  /** Returns the system's launchers. A build of GoKeyDB has one for each layout. */
  prepare(layouts: readonly Layout[], start: StartBuild): Promise<SystemLauncher[]>
}

interface Build {
  readonly title: string
  readonly version: string
  readonly main: string
  readonly usesTags?: boolean
}

export const SYSTEMS: Readonly<Record<string, SystemRow>> = {
  gokeydb: buildRow('the working tree', findWorkingTree),
  tagged: buildRow("the working tree, with a hash tag in each transaction's keys", async () => ({
    ...(await findWorkingTree()),
    title: 'GoKeyDB with tags',
    usesTags: true
  })),
  baseline: buildRow(`commit ${BASELINE_COMMIT}`, () => prepareBuild(BASELINE_COMMIT)),
  etcd: programRow('three members of etcd 3.4 or 3.5', { title: 'etcd', program: 'etcd' }, startEtcd),
  redis: programRow('one Redis that syncs every write', { title: 'one Redis', program: 'redis-server' }, startRedis),
  kvrocks: programRow('one Kvrocks that syncs every write', { title: 'Kvrocks', program: 'kvrocks' }, startKvrocks),
  'deno-kv': {
    about: "Deno KV on a file, for the sweep's library",
    async prepare() {
      const { version } = await requireBenchPackage<{ version: string }>('./node_modules/@deno/kv/package.json')
      return [{ title: 'Deno KV', version: `@deno/kv ${version}`, start: () => startDenoKv(temporaryDirectory()) }]
    }
  }
}

/** Keeps each commit from being built twice. */
const otherBuilds = new Map<string, SystemRow>()

/**
 * Prepares a system for benchmarking, and returns the launchers that start it.
 * @param name a key of `SYSTEMS`, the path of a built `dist/src/main.js`, or a commit
 * @throws {UsageError} if it is none of these
 * @throws {NotInstalledError}
 */
export function prepareSystem(
  name: string,
  layouts: readonly Layout[],
  start: StartBuild = startGoKeyDb
): Promise<SystemLauncher[]> {
  const findBuild = (): Promise<Build> => prepareBuild(name, [`a system (${Object.keys(SYSTEMS).join(', ')})`])
  return (SYSTEMS[name] ?? otherBuilds.getOrInsert(name, buildRow(name, findBuild))).prepare(layouts, start)
}

function buildRow(about: string, findBuild: () => Promise<Build>): SystemRow {
  let build: Promise<Build> | undefined
  return {
    about,
    async prepare(layouts, start) {
      const { title, version, main, usesTags = false } = await (build ??= findBuild())
      return layouts.map((layout) => ({
        title:
          layouts.length === 1
            ? title
            : `${title}, ${layout.partitions === 'auto' ? 'default' : countText(layout.partitions, 'partition')}`,
        version: `GoKeyDB ${version}`,
        start: async () => ({ ...(await start(temporaryDirectory(), { ...layout, main })), usesTags })
      }))
    }
  }
}

function programRow(
  about: string,
  { title, program }: Record<'title' | 'program', string>,
  start: (directory: string) => Promise<System>
): SystemRow {
  return {
    about,
    async prepare() {
      const version = /\d+\.\d+\.\d+/.exec((await run(program, ['--version'])).out)?.[0]
      return [{ title, version: `${program} ${version}`, start: () => start(temporaryDirectory()) }]
    }
  }
}

async function startDenoKv(directory: string): Promise<System> {
  const denoKv = await openDenoKv(directory)
  return { pids: [process.pid], url: directory, denoKv, stop: async () => denoKv.close() }
}

async function findWorkingTree(): Promise<Build> {
  const version = await run('git', ['describe', '--always', '--dirty']).then(
    ({ out }) => out.trim(),
    () => 'outside git'
  )
  return { title: 'GoKeyDB', version, main: MAIN }
}
