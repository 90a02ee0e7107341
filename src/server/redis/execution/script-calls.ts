/** Finds out from a script's text which commands it may call. */
import type { Action } from './action.ts'

/**
 * Matches each way in which a script can reach `redis.call`. The second group is the command's name, and is missing
 * unless the whole first argument is a literal.
 */
const SCRIPT_CALL =
  /\bredis\.p?call\s*\(\s*(['"])([\w.]+)\1\s*[,)]|\b(?:redis(?!\.(?!p?call)\w)|_G|loadstring|load|getfenv)\b/g
const SCRIPT_COUNT_MAX = 1024

/**
 * Returns a function that is true for a script unless its text shows that it calls no command for which `isChosen`
 * holds. Its results are cached by SHA-1.
 */
export function mayCall(isChosen: (name: string) => boolean): (script: NonNullable<Action['script']>) => boolean {
  const known = new Map<string, boolean>()
  return ({ sum, text }) => {
    if (known.size === SCRIPT_COUNT_MAX) known.clear()
    return known.getOrInsertComputed(sum, () =>
      text.matchAll(SCRIPT_CALL).some(([, , name]) => name === undefined || isChosen(name.toLowerCase()))
    )
  }
}
