import type { JSX } from 'preact'

export function KeysView (): JSX.Element {
  return <p class='empty'>This view is being built.</p>
}
