/** Splits the effects of a batch, so that the model can check each call as a program of its own. */
import { toRevision } from '../../../src/base/index.js'
import { decodeProgramOutput, encodeProgramOutput, SKIPPED_CALL } from '../../../protocols/kv/index.js'
import type { Effects, KeyEffect } from '../../../protocols/kv/index.js'
import { textOf } from '../text.js'
import { markIn } from './programs.js'
import type { LoggedCall } from './programs.js'

/**
 * Splits the logged effects of a batch of Redis calls into one part per call, to be evaluated in order. An unbatched
 * program gives one part.
 */
export function splitCalls(effects: Effects): { calls: LoggedCall[]; batchLength: number } {
  const { replies, revisionOffsets } = decodeProgramOutput(effects.result.output!)
  if (revisionOffsets === undefined)
    return { calls: [{ result: effects.result, takeKeys: () => effects.keys }], batchLength: 0 }
  const starts = replies.flatMap((reply, at) => (markIn(reply) === undefined ? [] : [at]))
  const pending = new Set(effects.keys.flatMap(splitEffect))
  const offsets = [...revisionOffsets].filter((offset) => offset !== SKIPPED_CALL)
  const calls = offsets.map((offset, at): LoggedCall => {
    const output = encodeProgramOutput({
      replies: replies.slice(starts[at], starts[at + 1]),
      messages: [],
      stop: undefined
    })
    return {
      result: { ...effects.result, revision: toRevision(effects.result.revision - offset), output },
      takeKeys(written) {
        // The last call takes all remaining effects, so that no effect goes unchecked.
        if (at === offsets.length - 1) return [...pending]
        const seen = new Set<string>()
        return [...pending].filter((effect) => {
          const key = textOf(effect.key)
          if (effect.offset !== offset || seen.has(key)) return false
          seen.add(key)
          // An effect that only extends an expiry has the previous call's revision, so it is matched to its call by the
          // expiry time.
          const isOwn =
            !effect.keepsRevision || (written.has(key) && written.get(key)?.expiresAtMs === effect.expiresAtMs)
          return isOwn && pending.delete(effect)
        })
      }
    }
  })
  return { calls, batchLength: revisionOffsets.length }
}

/**
 * In a batch, several changes of one key are logged as a single effect. This splits that effect into one per change.
 * Only the final root node of the collection's tree is logged, and it is assigned to the first change. That is
 * harmless, because clients never see root nodes.
 */
function splitEffect(effect: KeyEffect): Array<KeyEffect & { readonly offset: number }> {
  const unchanged = { keptStart: Infinity, keptEnd: 0, bytes: new Uint8Array() }
  return Array.from(effect.revisionOffsets ?? [0], (offset, at) => ({
    ...effect,
    offset,
    patch: at === 0 ? effect.patch : unchanged
  }))
}
