import type { JSX } from 'preact'
import { useLayoutEffect, useMemo, useState } from 'preact/hooks'
import { useStore } from '../api/index.ts'
import { Button, formatCount, pluralize } from '../parts/index.ts'
import { keyText } from './bytes.ts'
import type { DatabaseClient } from './database-client.ts'
import { ANY_KEY, type KeyFilter, KeySearch } from './key-search.ts'

/** Runs a search, if there is a filter. Also returns a function that starts it over. */
export function useSearch(
  database: DatabaseClient,
  filter: KeyFilter | undefined
): [KeySearch | undefined, () => void] {
  const [round, setRound] = useState(0)
  const search = useMemo(
    () => filter && new KeySearch(database, { ...filter, pattern: filter.pattern || ANY_KEY }),
    [database, JSON.stringify(filter), round]
  )
  useLayoutEffect(() => {
    void search?.run()
    return () => search?.pause()
  }, [search])
  return [search, () => setRound((before) => before + 1)]
}

export function SearchProgress({ search, onRestart }: { search: KeySearch; onRestart: () => void }): JSX.Element {
  useStore(search.rows)
  const { state, scannedCount, foundCount } = search.progress
  const [label, act] =
    state === 'running'
      ? ['Stop', () => search.pause()]
      : state === 'paused'
        ? ['Continue', () => void search.run()]
        : ['Search again', onRestart]
  return (
    <div class="row keys-between">
      <small role="status" aria-busy={state === 'running'}>
        Found {formatCount(foundCount)} in {state !== 'complete' && 'the first '}
        {pluralize(scannedCount, 'key')}
        {search.scannedPrefix !== '' && (
          <>
            {' '}
            with the prefix <bdi class="mono">{keyText(search.scannedPrefix)}</bdi>
          </>
        )}
        {state === 'running' ? '…' : '.'}
      </small>
      <Button kind={state === 'paused' ? 'primary' : 'plain'} onClick={act}>
        {label}
      </Button>
    </div>
  )
}
