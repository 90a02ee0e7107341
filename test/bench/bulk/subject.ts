import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { requireProgram } from '../../acceptance/redis/programs.js'
import { endWithTests } from '../../process/processes.js'
import type { Pair } from './input.js'

/** Decodes what a read has returned. That is not part of the measured time. */
export type Decode = () => Iterable<Pair> | AsyncIterable<Pair>

/** A running cluster of one of the compared systems. Every method throws if the system reports a failure. */
export interface Subject {
  /** The servers that are running now. */
  readonly pids: readonly number[]
  /** Writes all keys of the input. */
  load(): Promise<void>
  count(): Promise<number>
  backUp(): Promise<void>
  /** Does what a restore needs beforehand. @returns the restore of the last backup, which `count` then reports on */
  prepareRestore(): Promise<() => Promise<void>>
  /** All keys in order. */
  scan(): Promise<Decode>
  /** The first `limit` keys from `from` on. */
  page(from: string, limit: number): Promise<Decode>
  /** @returns how many keys were deleted */
  deletePrefix(prefix: string): Promise<number>
  /** The bytes that scans have read from the servers' databases so far. Undefined if the system does not say. */
  readBytes(): Promise<number | undefined>
  stop(): Promise<void>
}

/**
 * Runs a program to its end, with files as its stdin and stdout.
 * @throws {Error} with its stderr, unless it exits with 0
 */
export async function runWithFiles(
  [name = '', ...args]: readonly string[],
  files: { readonly input?: string; readonly output: string }
): Promise<void> {
  requireProgram(name)
  const descriptors = [openSync(files.input ?? '/dev/null', 'r'), openSync(files.output, 'w')]
  const child = spawn(name, args, { stdio: [...descriptors, 'pipe'], env: { PATH: process.env['PATH'] ?? '' } })
  endWithTests(child)
  for (const descriptor of descriptors) closeSync(descriptor)
  let errors = ''
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    errors += text
  })
  await once(child, 'close')
  if (child.exitCode !== 0) throw new Error(`${name} ${args.join(' ')} ended with ${child.exitCode}:\n${errors}`)
}
