import type { JSX } from 'preact'

/** A command line that one click selects. It wraps only between its words, not after a hyphen. */
export function Command({ text }: { readonly text: string }): JSX.Element {
  return (
    <code class="lab-command">
      {text.split(' ').flatMap((word, index) => [index === 0 ? '' : ' ', <span class="nowrap">{word}</span>])}
    </code>
  )
}
