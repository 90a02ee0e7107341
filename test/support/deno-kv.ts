import { createRequire } from 'node:module'
import { join } from 'node:path'
import { installPackages } from '../acceptance/fetched.ts'

type Key = readonly string[]

interface Atomic {
  check(...entries: readonly object[]): this
  set(key: Key, value: string): this
  sum(key: Key, amount: bigint): this
  commit(): Promise<{ readonly ok: boolean }>
}

/** The subset of Deno KV's API that the benchmark uses. The package is not installed at compile time. */
export interface DenoKv {
  get(key: Key): Promise<object>
  getMany(keys: readonly Key[]): Promise<object[]>
  set(key: Key, value: string, options?: { expireIn: number }): Promise<unknown>
  delete(key: Key): Promise<void>
  list(selector: { prefix: Key; start?: Key }, options: { limit?: number; batchSize: number }): AsyncIterable<object>
  atomic(): Atomic
  enqueue(value: string): Promise<unknown>
  close(): void
}

/** Loads one of the packages in `test/bench/packages`. The first call installs them. */
export const requireBenchPackage = async <Module>(name: string): Promise<Module> =>
  createRequire(`${await installPackages('bench', 'test/bench/packages')}/`)(name) as Module

/** Deno KV in this process, on a file of SQLite, which it syncs at every write. */
export async function openDenoKv(directory: string): Promise<DenoKv> {
  const { openKv } = await requireBenchPackage<{ openKv: (path: string) => Promise<DenoKv> }>('@deno/kv')
  return openKv(join(directory, 'kv.sqlite'))
}
