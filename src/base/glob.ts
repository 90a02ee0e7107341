/** Redis' patterns: `*`, `?`, `[a-c]`, `[^a]`, and `\` before a character that is meant literally. They match bytes. */

const [STAR, DASH, QUESTION_MARK, OPEN, BACKSLASH, CLOSE, CARET] = [0x2a, 0x2d, 0x3f, 0x5b, 0x5c, 0x5d, 0x5e]
const ANY_BYTES = -1
const ANY_BYTE = new Uint8Array(256).fill(1)

/** One element of a compiled pattern: a literal byte, `ANY_BYTES` for `*`, or a table of the bytes that match. */
type Token = number | Uint8Array

export class Glob {
  /** The literal prefix of all matching keys. */
  readonly prefix: Buffer
  /**
   * The length of the longest part of the pattern between two `*`. Matching takes at most about this many steps for
   * each byte of a key.
   */
  readonly searchedLength: number = 0
  readonly #tokens: Token[] = []
  /** The index of the first token after the last `*`, or 0 if the pattern has no `*`. */
  readonly #tailAt: number = 0

  /**
   * Compiles a glob pattern. The caller must limit the pattern's length.
   * @param prefixBytesMax the maximum length of `prefix`, the literal bytes before the first wildcard
   */
  constructor(pattern: Uint8Array, prefixBytesMax = Infinity) {
    const tokens = this.#tokens
    for (let at = 0; at < pattern.length; at++) {
      const byte = pattern[at]!
      if (byte === OPEN) at = this.#addClass(pattern, at + 1)
      else if (byte === QUESTION_MARK) tokens.push(ANY_BYTE)
      else if (byte !== STAR) tokens.push(byte === BACKSLASH ? (pattern[++at] ?? BACKSLASH) : byte)
      else if (tokens.at(-1) !== ANY_BYTES) {
        if (this.#tailAt > 0) this.searchedLength = Math.max(this.searchedLength, tokens.length - this.#tailAt)
        this.#tailAt = tokens.push(ANY_BYTES)
      }
    }
    const end = tokens.findIndex((token) => typeof token !== 'number' || token === ANY_BYTES)
    this.prefix = Buffer.from(tokens.slice(0, Math.min(prefixBytesMax, end < 0 ? Infinity : end)) as number[])
  }

  /** Whether everything that begins with `prefix` matches. */
  get isPrefixOnly(): boolean {
    return this.#tokens.length === this.prefix.length + 1 && this.#tailAt === this.#tokens.length
  }

  /** Compiles a character class such as `[a-c]`. @returns the position at which it ends */
  #addClass(pattern: Uint8Array, start: number): number {
    const isNegated = pattern[start] === CARET
    const table = new Uint8Array(256).fill(Number(isNegated))
    let at = isNegated ? start + 1 : start
    for (; at < pattern.length && pattern[at] !== CLOSE; at++) {
      const isEscaped = pattern[at] === BACKSLASH && at + 1 < pattern.length
      const first = pattern[isEscaped ? ++at : at]!
      const isRange = !isEscaped && pattern[at + 1] === DASH && at + 2 < pattern.length
      const last = pattern[isRange ? (at += 2) : at]!
      table.fill(Number(!isNegated), Math.min(first, last), Math.max(first, last) + 1)
    }
    this.#tokens.push(table)
    return at
  }

  /**
   * Whether the key matches the pattern. Backtracks only to the most recent `*`. The part after the last `*` is
   * compared only with the key's end.
   */
  matches(key: Uint8Array): boolean {
    const tokens = this.#tokens
    let [next, afterStar, starEnd] = [0, -1, 0]
    for (let at = 0; at < key.length;) {
      const token = tokens[next++]
      if (token === ANY_BYTES) {
        if (next === tokens.length) return true
        if (next === this.#tailAt) at = Math.max(at, key.length - (tokens.length - next))
        afterStar = next === this.#tailAt ? -1 : next
        starEnd = at
      } else if (typeof token === 'number' ? token === key[at] : token?.[key[at]!] === 1) at++
      else if (afterStar < 0) return false
      else {
        next = afterStar
        at = ++starEnd
      }
    }
    return next === tokens.length || (next === tokens.length - 1 && tokens[next] === ANY_BYTES)
  }
}
