import { Program } from '../acceptance/redis/programs.js'
import { eventually, Stop } from '../process/processes.js'

const SHOWN_CHARACTERS_MAX = 2000

/** The processes of a system that GoKeyDB is compared with. They end with this process at the latest. */
export class Servers {
  readonly pids: readonly number[]
  readonly #programs: readonly Program[]
  #lastWords: string | undefined

  /**
   * Starts the program `name` from the PATH once for each list of arguments.
   * @throws {NotInstalled}
   */
  constructor(name: string, argumentLists: ReadonlyArray<readonly string[]>) {
    this.#programs = argumentLists.map((args) => new Program(name, args))
    this.pids = this.#programs.map(({ pid }) => pid)
    for (const program of this.#programs)
      void program.exited.then(() => (this.#lastWords ??= program.output.slice(-SHOWN_CHARACTERS_MAX)))
  }

  /** Waits for a step of the start. If it fails, no process is left to disturb the measurement of other systems. */
  async until(what: string, condition: () => Promise<boolean>): Promise<void> {
    try {
      await eventually(
        what,
        () => {
          if (this.#lastWords !== undefined) throw new Stop(`a process ended before ${what}:\n${this.#lastWords}`)
          return condition()
        },
        60_000,
        100
      )
    } catch (error) {
      await this.stop()
      throw error
    }
  }

  /** `kill -9` for one process. */
  async kill(index: number): Promise<void> {
    await this.#programs[index]?.stop()
  }

  async stop(): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop()))
  }
}
