/** Defines `Action`: a Redis command on keys, in the form in which `batch.ts` sends it to the store. */
import { tagOf } from '../../../core/placement/index.ts'
import { givenValueBytes, wordsBytes } from '../../../../protocols/kv/index.ts'
import type { ByteString, Operation, ProgramStep, ScriptPermissions, Words } from '../../../../protocols/kv/index.ts'
import type { Reply } from '../resp/outgoing.ts'
import { latin1 } from '../resp/reply-writer.ts'

/** `GET`, `SET` without options other than a TTL, or `DEL` of one key. These need no command interpreter. */
export type Plain = Operation & { readonly op: 'get' | 'set' | 'delete' }

export interface Action {
  /** All keys that this Redis command may access, except those that a script computes itself. */
  readonly keys: readonly Uint8Array[]
  readonly isWrite: boolean
  readonly command: Words | Plain
  /** The script that an `EVALSHA` runs: its SHA-1 (`sum`), its text, and the keys that it may access. */
  readonly script?: {
    readonly sum: string
    readonly text: ByteString
    readonly permissions: ScriptPermissions | undefined
  }
  /** How to run the command key by key if it is too large to be atomic. Without this, it is rejected. */
  readonly fanOut?: FanOut | undefined
}

export interface FanOut {
  /** Returns the single-key action that executes a multi-key command for its key at index `at`. */
  part(at: number): Action
  /**
   * Combines the replies of the per-key actions into the reply of the whole command.
   * @param replies one for each key; none of them is an error
   */
  merge(replies: readonly Reply[]): Reply
}

export const plainAction = (command: Plain): Action => ({ keys: [command.key], isWrite: command.op !== 'get', command })

export const isPlain = (command: Action['command']): command is Plain => !Array.isArray(command)

const WRITES_THAT_FETCH = /pop|move$|^(?:get|eval|sort)/

/** Whether the command may return stored data, and so a large reply. That includes `SET` with the `GET` option. */
export function fetches({ isWrite, command }: Action): boolean {
  if (!isWrite || isPlain(command)) return !isWrite
  const name = command[0]!
  return name === 'set' ? command.some((word) => /^get$/i.test(word)) : WRITES_THAT_FETCH.test(name)
}

export function wordsOf({ command }: Action): Words {
  if (!isPlain(command)) return command
  const key = latin1(command.key)
  if (command.op !== 'set') return [command.op === 'get' ? 'get' : 'del', key]
  const value = latin1(command.value)
  return typeof command.expiry === 'object' ? ['set', key, value, 'px', String(command.expiry.ms)] : ['set', key, value]
}

/** The approximate size of the action on the wire. A script's text is not counted, because it is rarely sent. */
export const actionBytes = ({ command }: Action): number =>
  isPlain(command) ? givenValueBytes(command) : wordsBytes(command)

/**
 * Returns the hash tag of `key`: its `{tag}`, or else the whole key. Undefined without a key, and outside database 0.
 * With several partitions, a command that leaves this tag needs the transaction coordinator.
 */
export const stepTag = (database: number, key: Uint8Array | undefined): ProgramStep['tag'] =>
  database === 0 && key !== undefined ? latin1(tagOf(key) ?? key) : undefined

/**
 * Returns a key of database 0 whose hash tag differs from the first key's, or undefined if all have the same tag. Tags
 * are compared instead of buckets: otherwise a transaction would behave differently in a test in which its keys share a
 * bucket by chance.
 */
export function findCrossTagKey(keys: readonly Uint8Array[]): Uint8Array | undefined {
  const [first] = keys
  if (first === undefined || keys.length === 1) return undefined
  const tag = tagOf(first) ?? first
  return keys.find((key) => Buffer.compare(tagOf(key) ?? key, tag) !== 0)
}
