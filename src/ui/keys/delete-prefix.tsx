import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { sleep } from '../../client/database/time.ts'
import { type ApiError, asApiError, useAction, useAbortable } from '../api/index.ts'
import { Button, Dialog, Notice, ErrorNotice, announce, pluralize, TextField } from '../parts/index.ts'
import { type Bytes, KEY_BYTES_MAX, keyText, parseKey } from './bytes.ts'
import type { DatabaseClient } from './database-client.ts'

/** Once this many keys have been counted, the user may confirm the deletion without waiting for the full count. */
const ENOUGH_KEY_COUNT = 100_000
const TYPING_MS = 300

interface Props {
  readonly database: DatabaseClient
  readonly prefix: Bytes
  readonly mayWrite: (prefix: Bytes) => boolean
  /** Called after the deletion, even a failed one, because some keys may be gone. */
  readonly onChanged: () => void
  readonly onClose: () => void
}

/** Counts the keys with a prefix, and only then offers to delete them. */
export function DeletePrefix({ database, prefix: proposed, mayWrite, onChanged, onClose }: Props): JSX.Element {
  const [text, setText] = useState(keyText(proposed))
  const [round, setRound] = useState(0)
  const [counting, setCounting] = useState<{ prefix: Bytes; count?: number; isComplete?: boolean; error?: ApiError }>()
  const { isBusy, error, run } = useAction()
  const prefix = parseKey(text)
  const denial = prefix === '' || mayWrite(prefix) ? undefined : 'Your token may not write all keys with this prefix.'
  const reason = prefix.length > KEY_BYTES_MAX ? `No key has more than ${KEY_BYTES_MAX} bytes.` : denial
  const countKeys = async (signal: AbortSignal): Promise<void> => {
    setCounting(undefined)
    await sleep(TYPING_MS, signal)
    try {
      await database.count(prefix, (count, isComplete) => setCounting({ prefix, count, isComplete }), signal)
    } catch (thrown) {
      if (!signal.aborted) setCounting({ prefix, error: asApiError(thrown) })
    }
  }
  useAbortable(
    (signal) => prefix !== '' && reason === undefined && !isBusy && countKeys(signal),
    [prefix, isBusy, round]
  )
  const { count, isComplete = false, error: countError } = counting?.prefix === prefix ? counting : {}
  const amount =
    count !== undefined && count > 0 && (isComplete || count >= ENOUGH_KEY_COUNT)
      ? `${isComplete ? '' : 'at least '}${pluralize(count, 'key')}`
      : undefined
  const remove = async (): Promise<void> => {
    announce(`Deleted ${pluralize(await database.deletePrefix(prefix).finally(onChanged), 'key')}.`)
    onClose()
  }
  return (
    <Dialog title={`Delete by prefix in database ${database.number}`} onClose={onClose}>
      <TextField
        label="Prefix"
        hint="Every key that begins with exactly these characters; * is no wildcard."
        error={reason}
        class="mono"
        readOnly={isBusy}
        value={text}
        onChange={setText}
      />
      <div role="status">
        {prefix !== '' && reason === undefined && countError === undefined && (
          <Notice tone={amount === undefined ? 'info' : 'warning'}>
            {isBusy ? (
              <p>Deleting… This continues if you close the dialog.</p>
            ) : !isComplete ? (
              <p>
                Counting… <span aria-hidden="true">{pluralize(count ?? 0, 'key')} so far</span>
              </p>
            ) : count === 0 ? (
              <p>No key has this prefix.</p>
            ) : (
              <p>
                <b>{amount}</b> will be deleted permanently, and so may any that get this prefix meanwhile.
              </p>
            )}
          </Notice>
        )}
      </div>
      <ErrorNotice error={countError ?? error} />
      <div class="row end">
        {countError !== undefined && (
          <Button
            onClick={() => {
              setRound(round + 1)
            }}
          >
            Count again
          </Button>
        )}
        <Button onClick={onClose}>Go back</Button>
        <Button
          kind="danger"
          isBusy={isBusy || amount === undefined}
          onClick={() => {
            run(remove)
          }}
        >
          Delete {amount}
        </Button>
      </div>
    </Dialog>
  )
}
