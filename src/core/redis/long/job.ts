/** The interface between a node and the worker that runs its long programs (`src/node/partitions/replicas/LONG-PROGRAMS.md`). */
import type { Bucket } from '../../../base/index.ts'
import type { ByteString, Program, ProgramMessage, ProgramOutput, Words } from '../../../../protocols/kv/index.ts'
import type { Journal, ProgramCounters } from '../commands/command.ts'
import type { LimitError } from '../errors.ts'
import type { Conditions } from '../run.ts'
import type { ProgramTime } from '../storage/clocks.ts'
import type { Changes } from '../storage/keyspace.ts'
import type { Source, SourceRecord, TreeSource } from '../storage/source.ts'

/** A program for the worker. All types in this file are plain data, which can be copied between threads. */
export interface ProgramJob {
  /** The program, with the texts of its scripts. */
  readonly program: Program
  readonly source: Pick<Source, 'isComplete' | 'generation' | 'keyCount'>
  readonly conditions: Omit<Conditions, 'isAwaited'>
  /** The partition's newest revision. */
  readonly revision: number
  readonly time: ProgramTime
  /** Only in a transaction across partitions: the time of each bucket that it has locked. */
  readonly timeByBucket?: ReadonlyArray<ProgramTime | undefined>
  /** Seeds the program's random numbers. */
  readonly seed: number
}

export interface JobResult {
  readonly output: ProgramOutput | 'disk-full' | 'unknown-time'
  readonly changes: Changes
  /** Whether the program has removed a key or an element, and added none. */
  readonly hasOnlyRemoved: boolean
  /** The earliest expiry among the unexpired keys read, as Unix time in ms. */
  readonly firstExpiryMs: number | undefined
  readonly counts: Omit<ProgramCounters, 'add'>
}

/** A stored record. `text` is absent if the record is large or lost, and then has to be requested separately. */
export type FetchedRecord = Omit<SourceRecord, 'read'> & { readonly text: ByteString | undefined }

/** What the worker may request from the node. Null stands for a missing record. */
export interface JobCalls extends Journal, Pick<Source, 'tombstone'> {
  /** Reads keys in order, stopping at an unreadable one. Throws only if the first key is unreadable. */
  keys(keys: Words): Array<FetchedRecord | null>
  keyText(key: ByteString): ByteString
  treeTotals(buckets: readonly Bucket[]): Array<Omit<TreeSource, 'treeRecord'>>
  treeRecord(bucket: Bucket, id: ByteString): FetchedRecord | null
  treeText(bucket: Bucket, id: ByteString): ByteString
  isAwaited(key: ByteString): boolean
  countReceivers(message: ProgramMessage, index: number): number
  /** Reports that the worker has found a malformed or missing record. Throws a `DecodeError` on the main thread. */
  reportDamage(message: string): void
  reportDefect(stack: string): void
}

/**
 * Executes one of `JobCalls` at the node, synchronously.
 * @throws what the node's `Source` throws
 */
export type JobServer = <Name extends keyof JobCalls>(
  name: Name,
  ...args: Parameters<JobCalls[Name]>
) => ReturnType<JobCalls[Name]>

/**
 * Runs one job at a time outside the event loop, and enforces the job's time and memory limits. Requests a turn of
 * the node whenever `poll` has work to do.
 */
export interface ProgramWorker {
  /** The job's program, until that has a result. */
  readonly runningProgram: Program | undefined
  start(job: ProgramJob): void
  /**
   * Serves the running job's calls for a few ms. `serve` is called at no other time.
   * @returns the result, once the job has ended
   * @throws what `serve` throws. The caller then cancels the job, or polls again to repeat that call
   */
  poll(serve: JobServer): JobResult | undefined
  /** Ends the running job. Its long step is undone, and replies with `error`. */
  fail(error: LimitError): void
  cancel(): void
}
