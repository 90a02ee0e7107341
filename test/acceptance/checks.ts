import { UsageError } from '../support/options.js'

/** `run` returns a summary of its measurements, or throws if the claim is false. */
export type Check = readonly [claim: string, run: () => Promise<string>]

/**
 * Runs the checks with these names, or else all, prints `N passed, N failed`, and exits.
 * @param read reads the command line, and may throw a `UsageError`
 */
export async function runChecks(
  usage: string,
  read: () => { readonly checks: Readonly<Record<string, Check>>; readonly names: readonly string[] }
): Promise<never> {
  try {
    const { checks, names } = read()
    const chosen = (names.length > 0 ? names : Object.keys(checks)).map((name) => {
      if (!Object.hasOwn(checks, name)) throw new UsageError(`there is no check "${name}"`)
      return checks[name]!
    })
    let failed = 0
    for (const [claim, run] of chosen) {
      try {
        console.log(`ok      ${claim}: ${await run()}`)
      } catch (error) {
        failed++
        const { stack, details = '' } = error as Error & { details?: unknown }
        const lines = String(details)
          .split('\n')
          .filter((line) => !line.includes('··'))
        console.log(`FAILED  ${claim}: ${stack}\n${lines.slice(0, 40).join('\n')}`)
      }
    }
    console.log(`${chosen.length - failed} passed, ${failed} failed`)
    process.exit(failed === 0 ? 0 : 1)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    console.error(`${error.message}\n\n${usage}`)
    process.exit(2)
  }
}

/**
 * Runs a suite that is one check and prints its own figures. Then prints `N passed, N failed`, and exits.
 * @param check reads the command line, may throw a `UsageError`, and returns whether it has passed
 */
export async function runCheck(
  usage: string,
  check: (say: (line: string) => void) => Promise<boolean>
): Promise<never> {
  try {
    const hasPassed = await check(console.log)
    console.log(hasPassed ? '1 passed, 0 failed' : '0 passed, 1 failed')
    process.exit(hasPassed ? 0 : 1)
  } catch (error) {
    if (!(error instanceof UsageError)) throw error
    console.error(`${error.message}\n\n${usage}`)
    process.exit(2)
  }
}
