/** The maximum number of edits between a misspelled word and the intended one. */
const DISTANCE_MAX = 3

/**
 * The most similar candidate, if `word` is probably a misspelling of it; otherwise undefined. Case is ignored, and `-`,
 * `_` and a space count as the same character. Of equally similar candidates, the first one is returned.
 */
export function closest(word: string, candidates: Iterable<string>): string | undefined {
  let best: string | undefined
  let bestDistance = DISTANCE_MAX + 1
  for (const candidate of candidates) {
    const distance = editDistance(plain(word), plain(candidate))
    const allowed = Math.min(DISTANCE_MAX, Math.ceil(candidate.length / 3))
    if (distance <= allowed && distance < bestDistance) {
      best = candidate
      bestDistance = distance
    }
  }
  return best
}

export function didYouMean(word: string, candidates: Iterable<string>, prefix = ''): string {
  const meant = closest(word, candidates)
  return meant === undefined ? '' : `; did you mean "${prefix}${meant}"?`
}

const plain = (word: string): string => word.slice(0, 64).toLowerCase().replace(/[_ ]/g, '-')

/**
 * The number of insertions, deletions, substitutions and swaps of neighbouring characters between two words (optimal
 * string alignment, Damerau 1964).
 */
function editDistance(a: string, b: string): number {
  let beforeLast: number[] = []
  let last = Array.from({ length: b.length + 1 }, (_, j) => j)
  for (let i = 1; i <= a.length; i++) {
    const row = [i]
    for (let j = 1; j <= b.length; j++) {
      const same = a[i - 1] === b[j - 1] ? 0 : 1
      let distance = Math.min(at(last, j) + 1, at(row, j - 1) + 1, at(last, j - 1) + same)
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1])
        distance = Math.min(distance, at(beforeLast, j - 2) + 1)
      row.push(distance)
    }
    beforeLast = last
    last = row
  }
  return at(last, b.length)
}

const at = (row: readonly number[], index: number): number => row[index] ?? Number.POSITIVE_INFINITY
