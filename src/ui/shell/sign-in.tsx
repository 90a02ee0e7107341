import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { request, useAction } from '../api/index.ts'
import { changeToken } from '../api/session.ts'
import { Button, Notice, ErrorNotice, TextField } from '../parts/index.ts'

/** The sign-in form. Stores a token only after the node has accepted it. */
export function SignIn({ onCancel }: { readonly onCancel?: () => void }): JSX.Element {
  const [text, setText] = useState('')
  const { isBusy, error, run } = useAction()
  const field = useRef<HTMLInputElement>(null)
  useEffect(() => {
    field.current?.focus()
  }, []) // browsers follow `autofocus` only once in a page's life
  const submit = (event: Event): void => {
    event.preventDefault()
    run(async () => {
      const secret = text.trim()
      // A node that trusts this browser for another reason, such as its certificate, ignores any other text.
      if (!/^gkdb_[!-~]+$/.test(secret))
        throw new Error('That is not a token: a token is one word that begins with gkdb_.')
      await request('/v1/members', { headers: { Authorization: `Bearer ${secret}` } })
      changeToken(secret)
    })
  }
  return (
    <form class="stack" onSubmit={submit}>
      <TextField
        label="Token"
        hint="It is kept in this tab until you close it or sign out."
        inputRef={field}
        type="password"
        required
        value={text}
        onChange={setText}
      />
      <p class="muted">
        To make one that may do everything, run this on the machine of a node:{' '}
        <code>gokeydb token create NAME --admin</code>
      </p>
      {!isSecureContext && (
        <Notice tone="warning">This connection has no TLS, so others on the network can read the token.</Notice>
      )}
      <ErrorNotice error={error} />
      <div class="row end">
        {onCancel !== undefined && <Button onClick={onCancel}>Go back</Button>}
        <Button kind="primary" type="submit" isBusy={isBusy}>
          Sign in
        </Button>
      </div>
    </form>
  )
}
