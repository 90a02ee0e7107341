import type { ClientCredentials, NodeClient } from '../requests/node-client.ts'
import type { ProveAt } from '../requests/local-signer.ts'
import type { Machine } from '../doctor/machine.ts'
import type { LocalHost } from '../local/local-lab.ts'
import type { Stdio } from '../output/command-streams.ts'
import type { ArgumentReader, Environment } from './argument-reader.ts'
import type { Flag, Flags } from './flag.ts'
import type { Options } from '../start/options.ts'

/** The command metadata for help, shell completion and parsing. */
export interface CommandInfo {
  /** How the command is written, after `gokeydb`. */
  readonly usage: string
  /** A few words for the list of commands, and for the completion in shells. */
  readonly summary: string
  /** What `--help` prints above the flags. It wraps lines after 100 columns. */
  readonly details?: string
  /**
   * The command's flags, except `--help` and `--version`. A command that has the flag `url` contacts nodes, and sends
   * them its credentials.
   */
  readonly flags: Flags
  /** What `--help` prints below the flags. */
  readonly notes?: string
  /** The subcommands or other fixed words that may follow the command's name. */
  readonly words?: readonly string[]
  /**
   * What shell completion offers besides flags and fixed words: a file name as an argument, or another command line
   * after `--`.
   */
  readonly completes?: 'file' | 'command'
  /** The exit code for bad usage, if it is not 2. */
  readonly usageExitCode?: number
  /**
   * How arguments that look like flags are treated. `data`: the arguments are keys and values, so `-v` or `-h` may be a
   * key or value. `unparsed`: the arguments are for another program.
   */
  readonly arguments?: 'data' | 'unparsed'
}

/** The commands by their names, in the order of the help. */
export type CommandTable = Readonly<Record<string, CommandInfo>>

export interface Command<Parsed, FlagName extends string = string> extends CommandInfo {
  readonly flags: Flags<FlagName>
  /** Parses the command's arguments, without side effects. The result is ignored if `args.reject` was called. */
  parse(args: ArgumentReader<FlagName>): Parsed
  /**
   * @returns the text for stdout, which means exit code 0, or else the exit code
   * @throws {Error} whose message is printed; the exit code is 1
   */
  run(parsed: Parsed, context: Context): Promise<string | number> | string
}

/**
 * Returns `command` unchanged. It exists only for type inference: `parse` can then read only the command's own flags,
 * and `run` gets the type that `parse` returns.
 */
export const defineCommand = <Parsed extends object, FlagName extends string>(
  command: Command<Parsed, FlagName>
): Command<Parsed> => command

const HELP_FLAG: Flag = { help: 'shows this help' }
const VERSION_FLAG: Flag = { help: 'shows the version' }

/** The flags of a command, plus `--help` and, unless its arguments are keys and values, `--version`. */
export const flagsOf = (command: CommandInfo): ReadonlyArray<readonly [string, Flag]> =>
  Object.entries({
    ...command.flags,
    help: HELP_FLAG,
    ...(command.arguments === 'data' ? {} : { version: VERSION_FLAG })
  })

export const allFlags = (commands: CommandTable): ReadonlyMap<string, Flag> =>
  new Map(Object.values(commands).flatMap(flagsOf))

/** The command that is meant if the command line has none. */
export const COMMAND_DEFAULT = 'start'

/**
 * The access to the process and the machine that CLI commands need. It is passed in, because only `src/app` may create
 * these adapters.
 */
export interface Host extends LocalHost {
  readonly version: string
  /** The file that Node.js runs, such as `src/main.ts`. */
  readonly main: string
  readonly stdio: Stdio
  readonly env: Environment
  readonly proveAt: ProveAt
  /** Starts a node in this process, which then keeps running. @returns the exit code */
  readonly runNode: (options: Options) => Promise<number>
  readonly machine: (getCredentials: Machine['getCredentials']) => Promise<Machine>
}

export interface Context extends Host {
  readonly commands: CommandTable
  /**
   * Reads the command's token and client certificate.
   * @param withKey whether to authenticate with the node key in the `--data` directory. Default: true. Pass false if
   * that directory may belong to a node that is not a cluster member yet
   */
  readonly getCredentials: (withKey?: boolean) => Promise<ClientCredentials>
  /** A client for the first of `urls` that responds, with those credentials. `NodeClient` explains the other arguments. */
  readonly connect: (urls: readonly string[], command: string, flags: readonly string[]) => Promise<NodeClient>
}
