import type { JSX } from 'preact'

export function ActivityView (): JSX.Element {
  return <p class='empty'>This view is being built.</p>
}
