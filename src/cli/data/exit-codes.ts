/**
 * The exit codes of the commands that read and write data (`docs/reference/command-line.md`, "Exit codes"). Bad usage
 * is 2, as for all commands.
 */
export const EXIT = { done: 0, failed: 1, missing: 3, conflict: 4, unknown: 5, partly: 6 } as const

/**
 * The exit codes of `gokeydb lock` itself. It also passes on its command's exit code, so these are codes that few
 * commands use, as with timeout(1) and shells.
 */
export const LOCK_EXIT = { lost: 123, busy: 124, failed: 125, cannotRun: 126, notFound: 127, signalBase: 128 } as const

export const EXIT_TEXT =
  `Exit codes: ${EXIT.done} done, ${EXIT.failed} failed and nothing changed, 2 bad usage, ${EXIT.missing} no such key, ` +
  `${EXIT.conflict} a condition failed and nothing changed, ${EXIT.unknown} unknown: the write may or may not take effect, ${EXIT.partly} some operations of a batch that is not atomic failed.`

export const LOCK_EXIT_TEXT =
  `Exit codes: that of COMMAND, or ${LOCK_EXIT.signalBase} + the number of the signal that ended it; ${LOCK_EXIT.lost} the lock was lost, ` +
  `${LOCK_EXIT.busy} another still had it after --wait, ${LOCK_EXIT.failed} the cluster failed and COMMAND did not run, ${LOCK_EXIT.cannotRun} COMMAND cannot be run, ` +
  `${LOCK_EXIT.notFound} it was not found, 2 bad usage.`
