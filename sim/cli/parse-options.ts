import { CommanderError, InvalidArgumentError } from 'commander'
import type { Command } from 'commander'

/**
 * Parses `args` into the command's options. Errors and the help go to `log`.
 * @returns the exit code if the command must not run: 0 after `--help`, and 2 after an error
 */
export function parseOptions(
  command: Command,
  args: readonly string[],
  log: (text: string) => void
): number | undefined {
  command.exitOverride().showHelpAfterError().configureOutput({ writeOut: log, writeErr: log })
  try {
    command.parse(args, { from: 'user' })
    return undefined
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2
    throw error
  }
}

/** A commander parser for integers from `min` to `max`, inclusive. */
export const integerParser =
  (min: number, max: number) =>
  (text: string): number => {
    const number = /^\d+$/.test(text) ? Number(text) : NaN
    if (number >= min && number <= max) return number
    throw new InvalidArgumentError(`Give an integer from ${min} to ${max}.`)
  }
