/** The keys of one database as a tree of folders, of which only the open ones are read, and of each only one page. */
import { type Bytes, KEY_BYTES_MAX, afterPrefix, slice } from './bytes.ts'
import { coalesce } from './tasks.ts'
import { ObservableValue } from '../api/observable-value.ts'

export interface ListedKey {
  readonly key: Bytes
  /** The type of the collection that the key holds. Undefined if the key holds a plain value. */
  readonly type?: string | undefined
  readonly revision: number
  /** When the key expires, as Unix time in ms by the cluster's clock. */
  readonly expiresAt?: number | undefined
}

export interface Change extends ListedKey {
  readonly kind: 'set' | 'delete' | 'expired' | 'cleared'
}

/**
 * A function that lists keys in byte order, beginning with `from`; with `isReversed`, the keys below `from`, downwards.
 * An empty result means that there are no more keys.
 */
export type Scan = (
  range: { prefix: Bytes; from: Bytes; limit: number; isReversed?: boolean },
  signal: AbortSignal
) => Promise<{ keys: readonly ListedKey[]; hasMore: boolean }>

/**
 * An entry of the key tree: a key or a folder. For a folder, `key` is the folder's prefix, including the trailing
 * separator.
 */
export interface Entry extends ListedKey {
  readonly isFolder: boolean
  /** Whether the entry changed while it was shown. */
  readonly isChanged?: boolean
}

/** One line of the tree. `folder` is the prefix of the folder that it is in. */
export type Row = { readonly id: string; readonly depth: number; readonly folder: Bytes } & (
  | { readonly kind: 'key' | 'folder'; readonly entry: Entry; readonly name: Bytes; readonly isOpen: boolean }
  | { readonly kind: 'previous' | 'next' | 'loading' }
  | { readonly kind: 'failed'; readonly error: unknown }
)

/** The position at which a reversed scan begins. */
export const ABOVE_ALL_KEYS = '\u0100' as Bytes
/** The number of entries (keys and subfolders) on one page of a folder. */
export const PAGE_ENTRY_COUNT = 100
/** The maximum number of open folders, which bounds the rows. Opening one more closes the one that was opened first. */
export const OPEN_FOLDER_COUNT_MAX = 20
/**
 * The number of keys that one scan requests. A scan of database 0 costs a seek in each bucket whatever its limit. So
 * reading through the keys of small subfolders is cheaper than skipping each subfolder with a new scan.
 */
const SCAN_LIMIT = 500
/**
 * The scan limit that is used after a scan whose keys all lay in one subfolder. The next subfolder is probably large
 * too and will be skipped, so few keys are needed. Such a scan takes less than half the time of one with `SCAN_LIMIT`.
 */
const SKIPPING_SCAN_LIMIT = 20
/** The maximum number of scans per call of `dropEmptyFolders`. */
const PROBE_COUNT_MAX = 4

/**
 * An expanded folder of the key tree. `entries` is its current page, from the last position in `starts` to `next`. In
 * either order, a position lies just below the key that names it.
 */
class Folder {
  readonly prefix: Bytes
  readonly isReversed: boolean
  /** The start positions of the pages up to and including the current one. `reveal` skips pages. */
  readonly starts: Bytes[]
  entries: Entry[] = []
  /** Where the next page begins. Undefined on the last page. */
  next: Bytes | undefined
  isLoading = true
  error: unknown
  reading = new AbortController()

  constructor(prefix: Bytes, isReversed: boolean) {
    this.prefix = prefix
    this.isReversed = isReversed
    this.next = isReversed ? ABOVE_ALL_KEYS : prefix
    this.starts = [this.next]
  }

  get start(): Bytes {
    return this.starts.at(-1) ?? this.prefix
  }

  has(key: Bytes): boolean {
    return !this.#isBefore(key, this.start) && (this.next === undefined || this.#isBefore(key, this.next))
  }

  /** Compares two keys, or two positions, in the folder's order. */
  precedes(first: Bytes, second: Bytes): boolean {
    return this.isReversed ? first > second : first < second
  }

  countBefore(position: Bytes): number {
    return this.entries.findLastIndex(({ key }) => this.#isBefore(key, position)) + 1
  }

  /** The position after an entry and all keys in it. Undefined if no key can follow. */
  positionAfter({ key, isFolder }: Entry): Bytes | undefined {
    return this.isReversed ? key : isFolder ? afterPrefix(key) : after(key)
  }

  lists(key: Bytes): boolean {
    return this.entries[this.indexOf(key)]?.key === key
  }

  /** The index of the entry with this key in the sorted `entries`, or else the index at which it would be inserted. */
  indexOf(key: Bytes): number {
    const index = this.entries.findIndex((entry) => !this.precedes(entry.key, key))
    return index === -1 ? this.entries.length : index
  }

  put(entry: Entry): void {
    const index = this.indexOf(entry.key)
    this.entries.splice(index, this.entries[index]?.key === entry.key ? 1 : 0, entry)
    this.trim()
  }

  remove(key: Bytes): void {
    this.entries = this.entries.filter((entry) => entry.key !== key)
  }

  trim(): void {
    const [cut] = this.entries.splice(PAGE_ENTRY_COUNT)
    if (cut !== undefined) this.next = this.isReversed ? this.entries.at(-1)?.key : cut.key
  }

  #isBefore(key: Bytes, position: Bytes): boolean {
    return this.isReversed ? key >= position : key < position
  }
}

export interface TreeOptions {
  readonly prefix: Bytes
  /** Each of these characters ends a folder's name. */
  readonly separators: string
  readonly isReversed: boolean
}

export class KeyTree {
  /** Set whenever a scan or the user has changed the rows. After `apply`, the caller decides when to `publish`. */
  readonly rows = new ObservableValue<readonly Row[]>([])
  readonly #scan: Scan
  readonly #separators: string
  readonly #root: Folder
  /** The open folders by prefix, the oldest first. The root is not among them. */
  readonly #open = new Map<Bytes, Folder>()
  /**
   * For each scan in flight, the changes that have come since it began. They are applied again after it, because its
   * response may be older.
   */
  readonly #journals = new Set<Change[]>()
  /**
   * The folders in which a key was deleted, so that they may be empty now. Maps each folder's prefix to its parent
   * folder.
   */
  readonly #possiblyEmpty = new Map<Bytes, Folder>()
  #isStopped = false

  constructor(scan: Scan, { prefix, separators, isReversed }: TreeOptions) {
    this.#scan = scan
    this.#separators = separators
    this.#root = new Folder(prefix, isReversed)
    this.publish()
  }

  publish(): void {
    this.rows.set(this.#rowsOf(this.#root, 0))
  }

  /** Reloads all open folders. If loading a folder fails, the error is shown as a row of the tree. */
  readonly refresh = coalesce(async () => {
    for (const folder of [this.#root, ...this.#open.values()])
      if (!this.#isStopped && this.#folderAt(folder.prefix) === folder) await this.#read(folder)
  })

  /** Opens the nested folders that contain this key, each at a page that has it. */
  async reveal(key: Bytes): Promise<void> {
    for (
      let folder: Folder | undefined = this.#root;
      folder !== undefined && key.startsWith(folder.prefix) && !folder.isLoading && !this.#isStopped;
    ) {
      const entry = this.#entryOf(folder, { key, revision: 0 })
      if (!folder.has(entry.key)) {
        const end = (entry.isFolder ? afterPrefix(entry.key) : after(key)) ?? ABOVE_ALL_KEYS
        folder.starts.splice(1, Infinity, folder.isReversed ? end : entry.key)
        await this.turn(folder.prefix, 'same')
      }
      if (!entry.isFolder || !folder.lists(entry.key)) return
      await this.open(entry.key)
      folder = this.#open.get(entry.key)
    }
  }

  async open(prefix: Bytes): Promise<void> {
    if (this.#folderAt(prefix) !== undefined) return
    const oldest = [...this.#open.keys()].find((other) => !prefix.startsWith(other))
    if (this.#open.size >= OPEN_FOLDER_COUNT_MAX && oldest !== undefined) this.close(oldest)
    const folder = new Folder(prefix, this.#root.isReversed)
    this.#open.set(prefix, folder)
    this.publish()
    await this.#read(folder)
  }

  /** Closes the folder and those in it. */
  close(prefix: Bytes): void {
    this.#closeWhere((other) => other.startsWith(prefix))
    this.publish()
  }

  /** Shows another page of an open folder, or reads the same one again. */
  async turn(prefix: Bytes, to: 'previous' | 'next' | 'same'): Promise<void> {
    const folder = this.#folderAt(prefix)
    if (folder === undefined) return
    if (to === 'next' && folder.next !== undefined) folder.starts.push(folder.next)
    if (to === 'previous' && folder.starts.length > 1) folder.starts.pop()
    this.#closeWhere((other) => other !== prefix && other.startsWith(prefix))
    Object.assign(folder, { entries: [], next: folder.start, isLoading: true, error: undefined })
    this.publish()
    await this.#read(folder)
  }

  /**
   * Applies the key changes that a watch has reported to the tree, without sending any request. After a `cleared`
   * change, which names no keys, the caller has to call `refresh`.
   */
  apply(changes: readonly Change[]): void {
    for (const change of changes) {
      for (const journal of this.#journals) journal.push(change)
      this.#applyOne(change)
    }
  }

  /**
   * Scans a few of the folders in which keys were deleted, and removes those that are now empty from the tree.
   * @throws the error of a failed scan
   */
  async dropEmptyFolders(): Promise<void> {
    for (const [prefix, parent] of [...this.#possiblyEmpty].slice(0, PROBE_COUNT_MAX)) {
      this.#possiblyEmpty.delete(prefix)
      await this.#scanAndUse({ prefix, from: prefix, limit: 1 }, parent.reading.signal, ({ keys }) => {
        if (keys.length === 0) parent.remove(prefix)
      })
    }
  }

  /** Stops all scans permanently. */
  stop(): void {
    this.#isStopped = true
    this.#closeWhere(() => true)
    this.#root.reading.abort()
  }

  #folderAt(prefix: Bytes): Folder | undefined {
    return prefix === this.#root.prefix ? this.#root : this.#open.get(prefix)
  }

  #closeWhere(isClosed: (prefix: Bytes) => boolean): void {
    for (const [prefix, folder] of this.#open) {
      if (!isClosed(prefix)) continue
      folder.reading.abort()
      this.#open.delete(prefix)
    }
    for (const [prefix, parent] of this.#possiblyEmpty)
      if (this.#folderAt(parent.prefix) !== parent || !parent.has(prefix)) this.#possiblyEmpty.delete(prefix)
  }

  /** The entry that represents a key in `folder`: the key itself, or the subfolder that contains it. */
  #entryOf(folder: Folder, { key, type, revision, expiresAt }: ListedKey): Entry {
    for (let at = folder.prefix.length; at < key.length; at++) {
      if (this.#separators.includes(key.charAt(at))) return { key: slice(key, 0, at + 1), revision, isFolder: true }
    }
    return { key, ...(type !== undefined && { type }), revision, expiresAt, isFolder: false }
  }

  /**
   * Scans keys until the folder's current page is full. When a scan ends within a subfolder, the next one begins after
   * that subfolder, so a subfolder costs at most one scan however large it is.
   */
  async #read(folder: Folder): Promise<void> {
    folder.reading.abort()
    const { signal } = (folder.reading = new AbortController())
    let from: Bytes | undefined = folder.start
    let limit = SCAN_LIMIT
    const { prefix, isReversed } = folder
    try {
      while (from !== undefined && folder.countBefore(from) < PAGE_ENTRY_COUNT && !signal.aborted) {
        const start: Bytes = from
        await this.#scanAndUse({ prefix, from, limit, isReversed }, signal, ({ keys, hasMore }) => {
          const found = keys
            .map((listed) => this.#entryOf(folder, listed))
            .filter((entry, index, all) => entry.key !== all[index - 1]?.key)
          limit = found.length === 1 ? SKIPPING_SCAN_LIMIT : SCAN_LIMIT
          from = this.#merge(folder, start, found, hasMore)
        })
      }
      if (!signal.aborted) folder.error = undefined
    } catch (error) {
      if (!signal.aborted) folder.error = error
    }
    if (signal.aborted) return
    folder.isLoading = false
    this.publish()
  }

  async #scanAndUse(
    range: Parameters<Scan>[0],
    signal: AbortSignal,
    use: (page: Awaited<ReturnType<Scan>>) => void
  ): Promise<void> {
    const journal: Change[] = []
    this.#journals.add(journal)
    const page = await this.#scan(range, signal).finally(() => {
      this.#journals.delete(journal)
    })
    if (signal.aborted) return
    use(page)
    for (const change of journal) this.#applyOne(change)
    this.#closeWhere(
      (prefix) =>
        ![this.#root, ...this.#open.values()].some((folder) => folder.prefix !== prefix && folder.lists(prefix))
    )
    this.publish()
  }

  /**
   * Replaces the folder's entries in the key range that a scan has covered with the entries that it `found`. Returns
   * the key at which the next scan begins, or undefined if no further scan is needed.
   */
  #merge(folder: Folder, from: Bytes, found: readonly Entry[], hasMore: boolean): Bytes | undefined {
    const last = found.at(-1)
    const end = !hasMore || last === undefined ? undefined : folder.positionAfter(last)
    // Ignore a scan that starts beyond the page's end (`next`), since it would leave a gap. The end can move back
    // during a scan if new keys fill the page.
    if (folder.next !== undefined && folder.precedes(folder.next, from)) return undefined
    const first = folder.countBefore(from)
    folder.entries.splice(
      first,
      (end === undefined ? folder.entries.length : folder.countBefore(end)) - first,
      ...found
    )
    if (end === undefined || (folder.next !== undefined && folder.precedes(folder.next, end))) folder.next = end
    folder.trim()
    return end
  }

  #applyOne(change: Change): void {
    if (change.kind === 'cleared' || !change.key.startsWith(this.#root.prefix)) return
    for (let folder: Folder | undefined = this.#root; folder !== undefined;) {
      const entry = this.#entryOf(folder, change)
      if (!folder.has(entry.key)) return
      if (change.kind === 'set') folder.put({ ...entry, isChanged: true })
      else if (!entry.isFolder) folder.remove(entry.key)
      else if (this.#possiblyEmpty.size < PAGE_ENTRY_COUNT * OPEN_FOLDER_COUNT_MAX)
        this.#possiblyEmpty.set(entry.key, folder)
      folder = entry.isFolder ? this.#open.get(entry.key) : undefined
    }
  }

  #rowsOf(folder: Folder, depth: number): Row[] {
    const place = placeIn(folder.prefix, depth)
    const rows: Row[] = folder.starts.length > 1 ? [place('previous')] : []
    for (const entry of folder.entries) {
      const kind = entry.isFolder ? 'folder' : 'key'
      const inner = entry.isFolder ? this.#open.get(entry.key) : undefined
      const name = depth === 0 || entry.key === folder.prefix ? entry.key : slice(entry.key, folder.prefix.length)
      rows.push({ ...place(kind, entry.key), entry, name, isOpen: inner !== undefined })
      if (inner !== undefined) rows.push(...this.#rowsOf(inner, depth + 1))
    }
    if (folder.error !== undefined) rows.push({ ...place('failed'), error: folder.error })
    else if (folder.isLoading) rows.push(place('loading'))
    else if (folder.next !== undefined) rows.push(place('next'))
    return rows
  }
}

/** The id of a tree row. @param key the key of the row's entry, or its folder's prefix if it has no entry */
export const rowId = (kind: Row['kind'], key: Bytes): string => `${kind} ${key}`

/** Returns a function that makes the fields which all rows of a folder have. */
export const placeIn =
  (folder: Bytes, depth: number) =>
  <Kind extends Row['kind']>(kind: Kind, key = folder) => ({ kind, id: rowId(kind, key), depth, folder })

/** The first possible key after this one. */
const after = (key: Bytes): Bytes | undefined => (key.length < KEY_BYTES_MAX ? (`${key}\0` as Bytes) : afterPrefix(key))
