import { checkOptions, invalidArgument, parseRequestOptions } from '../arguments.ts'
import type { Command, RawReply, RequestOptions } from '../backend.ts'
import { runCommands } from '../commands.ts'
import { messageOf } from '../errors.ts'
import type { MaybePromise } from '../maybe-promise.ts'
import type { CallOptions, WriteResult } from '../types.ts'
import { resultLost } from '../view.ts'
import type { Scope } from '../view.ts'
import { readAfterWrite } from './attempt.ts'
import type { Attempt, ReadCommand, Write } from './attempt.ts'

/** `name` is its operation in traces. */
export type NamedWrite = Write & { readonly name: string }

type Decode<Result> = (reply: RawReply) => MaybePromise<Result>

/**
 * Executes the operations of a collection or queue, so that one class serves both direct calls and transactions.
 * `build` validates the caller's arguments. It is a function, so that an asynchronous call rejects instead of throwing.
 */
export interface Executor<InTransaction extends boolean> {
  /** @param isContinued whether this is a later page of an iteration, which ignores the writes of its transaction */
  read<Result>(
    build: () => ReadCommand,
    decode: Decode<Result>,
    options: CallOptions | undefined,
    isContinued?: boolean
  ): Promise<Result>
  /** @param decode gets the reply of the last command */
  write<Result>(
    build: () => NamedWrite,
    decode: Decode<Result>,
    options: CallOptions | undefined
  ): WriteResult<InTransaction, Result>
  /** Removes an element, and returns it. `peek` must have the same reply as `remove`. */
  pop<Result>(
    commands: { readonly peek: ReadCommand; readonly remove: Command },
    decode: Decode<Result>,
    options: CallOptions | undefined
  ): Promise<Result>
}

const parseOptions = (options: CallOptions | undefined): RequestOptions =>
  parseRequestOptions(checkOptions(options, ['signal', 'timeout']))

/** Sends each operation as a request of its own. */
export function createDirectExecutor(scope: Scope): Executor<false> {
  const { handle, database } = scope
  const write: Executor<false>['write'] = async (build, decode, options) => {
    const { key, name, commands, toError } = build()
    const send = async (): Promise<Awaited<ReturnType<typeof decode>>> => {
      const request = { commands: await commands, isReadOnly: false, toError }
      const reply = (await runCommands(scope, request, parseOptions(options)))?.at(-1)
      if (reply === undefined) throw resultLost()
      try {
        return await decode(reply)
      } catch (error) {
        throw resultLost(`${messageOf(error)}; the undecoded result is in cause.reply`, { reply, error })
      }
    }
    return await handle.call(send, name, database, key)
  }
  return {
    async read(build, decode, options) {
      const command = build()
      const send = async (): Promise<Awaited<ReturnType<typeof decode>>> => {
        const replies = await runCommands(scope, { commands: [command], isReadOnly: true }, parseOptions(options))
        return await decode(replies![0] ?? null)
      }
      return await handle.call(send, command[0], database, command[1])
    },
    write,
    pop: ({ peek, remove }, decode, options) =>
      write(() => ({ key: peek[1], name: remove[0], commands: [remove] }), decode, options)
  }
}

function rejectOptions(options: CallOptions | undefined): void {
  const { signal, timeoutMs } = parseOptions(options)
  if (signal !== undefined || timeoutMs !== undefined)
    throw invalidArgument('options', 'cannot have a signal or a timeout in a transaction; give them to db.transaction')
}

export function createTransactionExecutor(attempt: Attempt, scope: Scope): Executor<true> {
  attempt.checkScope(scope)
  const checkReadable = ([, key]: ReadCommand, options: CallOptions | undefined): void => {
    rejectOptions(options)
    if (attempt.writesOf(key).length > 0) throw readAfterWrite(key)
  }
  return {
    read: (build, decode, options, isContinued = false) =>
      attempt.track(async () => {
        const command = build()
        if (!isContinued) checkReadable(command, options)
        return decode(await attempt.read(command))
      }),
    write(build, _decode, options) {
      rejectOptions(options)
      attempt.write(build())
    },
    pop: ({ peek, remove }, decode, options) =>
      attempt.track(async () => {
        const reply = await attempt.read(peek)
        const element = await decode(reply)
        // Checked after the read, so that concurrent pops cannot return the same element.
        checkReadable(peek, options)
        if (reply !== null) attempt.write({ key: peek[1], commands: [remove] })
        return element
      })
  }
}
