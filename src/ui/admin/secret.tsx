import type { ComponentChildren, JSX } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { Button, Dialog, Field } from '../parts/index.ts'

/** The props of a dialog that makes a token or an invite. */
export interface CreateProps<Made> {
  /** Whether it is the cluster's first, which changes who is admitted. */
  readonly isFirst: boolean
  readonly onMade: (made: Made) => void
  readonly onClose: () => void
}

interface Props {
  readonly title: string
  readonly label: string
  readonly secret: string
  readonly onClose: () => void
  readonly children: ComponentChildren
}

/** Shows a new token or invite, which cannot be retrieved later. */
export function SecretDialog({ title, label, secret, onClose, children }: Props): JSX.Element {
  const field = useRef<HTMLTextAreaElement>(null)
  const [outcome, setOutcome] = useState('')
  const copy = async (): Promise<void> => {
    field.current?.select()
    // Falls back to `execCommand`, because `navigator.clipboard` exists only with TLS or on localhost.
    const isCopied = isSecureContext
      ? await navigator.clipboard.writeText(secret).then(
          () => true,
          () => false
        )
      : document.execCommand('copy')
    setOutcome(isCopied ? 'Copied.' : 'The browser denied clipboard access. The text is selected: copy it by hand.')
  }
  return (
    <Dialog title={title} onClose={onClose}>
      <Field label={label} hint="Copy it now. It is not shown again.">
        {(control) => (
          <textarea
            {...control}
            ref={field}
            class="admin-secret"
            readOnly
            rows={secret.length > 100 ? 6 : 2}
            value={secret}
            onFocus={(event) => {
              event.currentTarget.select()
            }}
          />
        )}
      </Field>
      {children}
      <div class="row end">
        <span class="muted" role="status">
          {outcome}
        </span>
        <Button onClick={onClose}>Done</Button>
        <Button
          kind="primary"
          onClick={() => {
            void copy()
          }}
        >
          Copy
        </Button>
      </div>
    </Dialog>
  )
}
