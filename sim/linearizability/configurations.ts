/** The initial row count of the table of visited search states (one row per state). */
const ROWS_START = 256
/** Hash table slots per stored search state (row), so that the table is at most half full. */
const SLOTS_PER_ROW = 2
const WORD_BYTES = 4

/**
 * The configurations that the search for a linearization has visited (not Raft configurations). Each is the set of
 * operations linearized so far, as a bitset, together with the state after them. The set's hash is the XOR of one fixed
 * number per operation (Zobrist hashing), so that adding an operation updates it with one instruction. Sets with equal
 * hashes are compared bit by bit. The state need not be stored: its number is mixed into the hash by a bijection, so
 * equal bits and equal hashes imply equal states.
 */
export class VisitedConfigurationSet {
  readonly #bits: Uint32Array
  /**
   * Each visited configuration is stored as one row of `#rows`. This is a row's length in 32-bit words: one for the
   * hash, the rest for the bitset of linearized operations.
   */
  readonly #rowWords: number
  readonly #memoryBytesMax: number
  #rows: Uint32Array
  /**
   * The hash table, with linear probing. Each slot holds 1 + the number of an entry in `#rows`, or 0 if the slot is
   * free.
   */
  #slots: Int32Array
  #count = 0
  #hash = 0

  constructor(operationCount: number, memoryBytesMax: number) {
    this.#bits = new Uint32Array(Math.ceil(operationCount / 32))
    this.#rowWords = this.#bits.length + 1
    this.#memoryBytesMax = memoryBytesMax
    this.#rows = new Uint32Array(ROWS_START * this.#rowWords)
    this.#slots = new Int32Array(ROWS_START * SLOTS_PER_ROW)
  }

  /** Adds an operation to the set of operations linearized so far, or removes it if it is already in the set. */
  toggle(operation: number): void {
    const word = operation >>> 5
    this.#bits[word] = this.#bits[word]! ^ (1 << (operation & 31))
    this.#hash ^= mix(operation + 1)
  }

  /**
   * Marks the current set of linearized operations, together with the model's `state`, as visited.
   * @param otherBytes memory used elsewhere, which counts towards the memory limit
   * @returns `known` if this combination was visited before, and `full` if the memory limit is reached
   */
  add(state: number, otherBytes: number): 'new' | 'known' | 'full' {
    const hash = (this.#hash ^ mix(~state)) >>> 0
    const mask = this.#slots.length - 1
    let slot = hash & mask
    for (let row = this.#slots[slot]!; row !== 0; row = this.#slots[slot]!) {
      if (this.#isCurrent((row - 1) * this.#rowWords, hash)) return 'known'
      slot = (slot + 1) & mask
    }
    if (otherBytes > this.#memoryBytesMax) return 'full'
    const at = this.#count * this.#rowWords
    if (at === this.#rows.length) return this.#grow(otherBytes) ? this.add(state, otherBytes) : 'full'
    this.#rows[at] = hash
    this.#rows.set(this.#bits, at + 1)
    this.#slots[slot] = ++this.#count
    return 'new'
  }

  #isCurrent(at: number, hash: number): boolean {
    if (this.#rows[at] !== hash) return false
    for (let i = 0; i < this.#bits.length; i++) if (this.#rows[at + 1 + i] !== this.#bits[i]) return false
    return true
  }

  #grow(otherBytes: number): boolean {
    if ((this.#rows.length + this.#slots.length) * 2 * WORD_BYTES + otherBytes > this.#memoryBytesMax) return false
    const rows = new Uint32Array(this.#rows.length * 2)
    rows.set(this.#rows)
    this.#rows = rows
    const slots = new Int32Array(this.#slots.length * 2)
    const mask = slots.length - 1
    for (let row = 0; row < this.#count; row++) {
      let slot = rows[row * this.#rowWords]! & mask
      while (slots[slot] !== 0) slot = (slot + 1) & mask
      slots[slot] = row + 1
    }
    this.#slots = slots
    return true
  }
}

/** The finaliser of MurmurHash3, 32 bits: a bijection. */
function mix(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35)
  return hash ^ (hash >>> 16)
}
