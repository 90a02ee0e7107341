/** Makes all backends reject the same programs, with the same code. */
import { STEP_SIZE_BYTES_MAX } from '../../../protocols/kv/limits.ts'
import { invalidArgument } from './arguments.ts'
import type { Program, ProgramResponse, Transaction } from './backend.ts'
import { GoKeyDbError, type ErrorCode } from './errors.ts'

/** With these counts, a program of texts stays within a node's limit on JSON outside strings. */
const COUNT_MAX = { checks: 12_000, arguments: 120_000 } as const

const INVALID_CODES: ReadonlySet<ErrorCode> = new Set([
  'bad_request',
  'key_too_large',
  'batch_too_large',
  'body_too_large'
] as const)

/** A lower bound on the bytes of a program's keys and arguments. */
export function programLength({ checks, commands }: Program): number {
  let length = 0
  for (const { key } of checks) length += key.length
  for (const words of commands) for (const word of words) length += word.length
  return length
}

export function transactionLength({ checks, operations }: Transaction): number {
  let length = 0
  for (const each of checks) length += each.key.length + ('value' in each ? each.value.length : 0)
  for (const each of operations) length += each.key.length + ('value' in each ? each.value.length : 0)
  return length
}

function checkCount(count: number, countMax: number, what: string): void {
  if (count > countMax)
    throw invalidArgument('the command or transaction', `has more than ${countMax} ${what}; divide it`)
}

/** Calls `send`, unless the program is too large. Whoever finds it invalid, the error is `invalid_argument`. */
export async function sendProgram(program: Program, send: () => Promise<ProgramResponse>): Promise<ProgramResponse> {
  const wordCount = program.commands.reduce((sum, { length }) => sum + length, 0)
  checkCount(program.checks.length, COUNT_MAX.checks, 'checks')
  checkCount(wordCount, COUNT_MAX.arguments, 'arguments')
  checkCount(programLength(program), STEP_SIZE_BYTES_MAX, 'bytes')
  try {
    return await send()
  } catch (error) {
    if (!(error instanceof GoKeyDbError) || !INVALID_CODES.has(error.code)) throw error
    throw new GoKeyDbError(error.message, { code: 'invalid_argument', outcome: error.outcome })
  }
}
