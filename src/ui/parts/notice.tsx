import type { ComponentChildren, JSX } from 'preact'
import { type ApiError, ObservableValue, useStore } from '../api/index.ts'
import { isSigningIn } from '../api/session.ts'
import { Button } from './controls.tsx'

export type Tone = 'info' | 'ok' | 'warning' | 'critical'

export interface ToneProps {
  readonly tone?: Tone
  readonly children: ComponentChildren
}

/** A box of text. Screen readers read a critical one as it appears. */
export function Notice({ tone = 'info', children }: ToneProps): JSX.Element {
  return (
    <div class={`notice ${tone}`} role={tone === 'critical' ? 'alert' : undefined}>
      {children}
    </div>
  )
}

/** A notice of one paragraph. */
export const TextNotice = ({ tone = 'info', children }: ToneProps): JSX.Element => (
  <Notice tone={tone}>
    <p>{children}</p>
  </Notice>
)

export const SwitchTokenButton = ({ kind = 'plain' }: { readonly kind?: 'plain' | 'primary' }): JSX.Element => (
  <Button kind={kind} onClick={() => isSigningIn.set(true)}>
    Use another token
  </Button>
)

/** Shows the node's error message, if any. If the token lacks a permission, it offers to sign in with another. */
export function ErrorNotice({ error }: { readonly error: ApiError | undefined }): JSX.Element | null {
  if (error === undefined) return null
  return (
    <Notice tone="critical">
      <p class="sentence">{error.message}</p>
      {error.status === 403 && <SwitchTokenButton />}
    </Notice>
  )
}

const TOAST_MS = 5000
const toast = new ObservableValue<{ readonly text: string } | undefined>(undefined)

/**
 * Tells the user that an action has completed: shows `text` at the bottom of the window for a few seconds, and
 * announces it to screen readers.
 */
export function announce(text: string): void {
  const mine = { text }
  toast.set(mine)
  setTimeout(() => {
    if (toast.value === mine) toast.set(undefined)
  }, TOAST_MS)
}

export function Announcements(): JSX.Element {
  const shown = useStore(toast)
  return (
    <div class="toasts" role="status">
      {shown !== undefined && <p>{shown.text}</p>}
    </div>
  )
}
