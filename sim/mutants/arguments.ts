/**
 * The options of `npm run suite -- mutants`, which plants bugs (mutants) in the program, and tests whether the
 * simulator finds them.
 */
export interface MutantArguments {
  /** Mutants to try, or undefined for all of them. */
  readonly only: readonly string[] | undefined
  /** Maximum number of seeds that are tried for each mutant, even if its own limit is higher. */
  readonly seedsMax: number
  /** Number of random scenarios that the unmodified program must pass. */
  readonly control: number
  /** Number of mutants that are tried in parallel. */
  readonly jobs: number
  /** Only check that every mutant can be applied to its source and compiles without type errors. */
  readonly check: boolean
  /** Do not write the results to sim/README.md. */
  readonly isDry: boolean
}

export const USAGE = `usage: npm run suite -- mutants [options]

Plants one fault after the other into a copy of the compiled program and runs the simulator on it until it fails.
Writes the table in sim/README.md. Fails if a mutant survives, or the unmodified program raises an alarm.

  --only ID,ID      only these mutants, or all mutants of these areas (only their rows of the table are replaced)
  --seeds N         at most N seeds for each mutant, even if its own limit is higher
  --control N       random scenarios for the unmodified program (default 100; 0 with --only)
  --jobs 1|2        number of mutants tried in parallel (default 1)
  --check           only check that every mutant can be applied and has no type errors
  --dry             only print the results, do not change sim/README.md
`

const CONTROL_DEFAULT = 100

/** @returns the arguments, or an error message */
export function parseArguments(args: readonly string[]): MutantArguments | { readonly problem: string } {
  let only: readonly string[] | undefined
  let seedsMax = Infinity
  let control: number | undefined
  let jobs = 1
  let check = false
  let isDry = false
  for (let i = 0; i < args.length; i++) {
    const [name = '', inline] = (args[i] as string).split(/=(.*)/s)
    if (name === '--check') check = true
    else if (name === '--dry') isDry = true
    else {
      const value = inline ?? args[++i]
      if (value === undefined) return { problem: `${name}: there is no such option, or it wants a value` }
      const number = Number(value)
      if (name === '--only') only = value.split(',')
      else if (name === '--seeds' && Number.isInteger(number) && number >= 1) seedsMax = number
      else if (name === '--control' && Number.isInteger(number) && number >= 0) control = number
      else if (name === '--jobs' && (number === 1 || number === 2)) jobs = number
      else return { problem: `${name} ${value} is no option` }
    }
  }
  return { only, seedsMax, control: control ?? (only === undefined ? CONTROL_DEFAULT : 0), jobs, check, isDry }
}
