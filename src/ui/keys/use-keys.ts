/** The state of the keys view: the tree and the open key, and what keeps both current. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { useWhileVisible, repeat } from '../api/index.ts'
import type { Bytes } from './bytes.ts'
import type { DatabaseClient, Stored } from './database-client.ts'
import { type Change, KeyTree } from './key-tree.ts'
import { type Liveness, followChanges } from './live-changes.ts'
import type { Scope } from './permissions.ts'
import type { TreeOptions } from './key-tree.ts'
import { createReader, type Reader } from './reader.ts'

/** The interval in ms at which accumulated changes are rendered. */
const DRAW_MS = 200
const EMPTY_FOLDERS_MS = 1000
/**
 * The interval in ms at which displayed data is read again. Needed because a watch does not report a change that
 * affects only the expiry of a key.
 */
const REREAD_MS = 10_000

/** What it reads is undefined if the key does not exist. */
export type OpenKey = Reader<Stored | undefined> & { readonly key: Bytes }

interface Shown extends Omit<TreeOptions, 'prefix'> {
  readonly database: DatabaseClient
  /** The prefix of the keys that the tree lists. Undefined during a search, or if the token may not list them. */
  readonly prefix: Bytes | undefined
  readonly key: Bytes | undefined
  readonly isPaused: boolean
}

export function useKeys({ database, prefix, separators, isReversed, key, isPaused }: Shown): {
  tree: KeyTree | undefined
  open: OpenKey | undefined
  liveness: Liveness
  refresh: () => Promise<void>
} {
  const tree = useMemo(
    () => (prefix === undefined ? undefined : new KeyTree(database.scan, { prefix, separators, isReversed })),
    [database, prefix, separators, isReversed]
  )
  const open = useMemo(
    () => (key === undefined ? undefined : { key, ...createReader(() => database.read(key)) }),
    [database, key]
  )
  const [liveness, onLiveness] = useState<Liveness>('connecting')
  // A mutable object with the latest state, for the watch's callbacks. They need it because the watch keeps running
  // when the user opens another key.
  const now = useMemo(() => ({ tree, open, isTreeStale: false, isKeyStale: false }), [])
  Object.assign(now, { tree, open })
  const refresh = async (): Promise<void> => {
    await Promise.all([now.tree?.refresh(), now.open?.reread()])
  }
  useEffect(() => {
    void tree?.refresh().then(() => now.open && tree.reveal(now.open.key))
    return () => {
      tree?.stop()
    }
  }, [tree])
  useEffect(() => {
    void open?.reread()
    if (open !== undefined) void tree?.reveal(open.key)
  }, [open])

  const isKeyApart = key !== undefined && (prefix === undefined || !key.startsWith(prefix))
  const scopes: Scope[] = [
    ...(prefix === undefined ? [] : [{ kind: 'prefix', bytes: prefix } as const]),
    ...(isKeyApart ? [{ kind: 'key', bytes: key } as const] : [])
  ]
  useWhileVisible(
    async (signal) => {
      if (isPaused || scopes.length === 0) return
      const apply = (changes: readonly Change[]): void => {
        now.tree?.apply(changes)
        now.isTreeStale ||= changes.length > 0
        now.isKeyStale ||= changes.some((change) => change.key === now.open?.key)
      }
      const every = (ms: number, work: () => unknown): Promise<void> => repeat(ms, signal, work)
      const takes = (flag: 'isTreeStale' | 'isKeyStale'): boolean => now[flag] && !(now[flag] = false)
      await Promise.all([
        followChanges(database.watch(scopes), { apply, refresh, onLiveness }, signal),
        every(DRAW_MS, () => (takes('isTreeStale') ? now.tree?.publish() : undefined)),
        every(DRAW_MS, () => (takes('isKeyStale') ? now.open?.reread() : undefined)),
        every(REREAD_MS, () => now.open?.reread()),
        every(EMPTY_FOLDERS_MS, () => now.tree?.dropEmptyFolders().catch(refresh))
      ])
    },
    [database, prefix, isKeyApart && key, isPaused]
  )
  return { tree, open, liveness, refresh }
}
