import type { JSX } from 'preact'
import { useId, useMemo, useState } from 'preact/hooks'
import { Button, formatBytes, formatIfTimestamp } from '../parts/index.ts'
import { type Bytes, slice } from './bytes.ts'
import { type Format, detectFormats, hexDump, indentedTokens, readableText } from './values.ts'

const FORMAT_NAMES: Readonly<Record<Format, string>> = { text: 'Text', json: 'JSON', hex: 'Hex' }
/** How much is shown at first, in characters or for hex in bytes. Each "Show more" makes it four times as much. */
const SHOWN_AT_FIRST: Readonly<Record<Format, number>> = { text: 32_768, json: 32_768, hex: 4096 }
const SHOWN_MAX = 4 * 1024 * 1024
/** Limits syntax highlighting, because each coloured token is a DOM element. */
const COLOURED_TOKEN_COUNT_MAX = 5000

/** Radio buttons for the formats. Those that are not in `possible` are disabled. */
export function FormatChoice({
  format,
  possible,
  onChange
}: {
  format: Format | undefined
  possible: readonly Format[]
  onChange: (format: Format) => void
}): JSX.Element {
  const name = useId()
  return (
    <div class="keys-formats" role="radiogroup" aria-label="Format">
      {(['text', 'json', 'hex'] as const).map((each) => (
        <label>
          <input
            type="radio"
            name={name}
            checked={each === format}
            disabled={!possible.includes(each)}
            onChange={() => {
              onChange(each)
            }}
          />
          {FORMAT_NAMES[each]}
        </label>
      ))}
    </div>
  )
}

/**
 * Displays a key's value. The display format that the user has chosen stays selected as long as the value can be shown
 * in it.
 */
export function ValueView({
  value,
  label,
  actions
}: {
  readonly value: Bytes
  readonly label: string
  readonly actions?: (format: Format) => JSX.Element
}): JSX.Element {
  const possible = useMemo(() => detectFormats(value), [value])
  const [chosen, setChosen] = useState<Format>()
  const [factor, setFactor] = useState(1)
  const format = chosen !== undefined && possible.includes(chosen) ? chosen : possible[0]
  const limit = Math.min(SHOWN_MAX, SHOWN_AT_FIRST[format] * factor)
  const { content, isCut } = useMemo(() => contentOf(value, format, limit), [value, format, limit])
  return (
    <>
      <div class="row keys-between">
        <FormatChoice
          format={format}
          possible={possible}
          onChange={(next) => {
            setChosen(next)
            setFactor(1)
          }}
        />
        {actions?.(format)}
      </div>
      <pre class={`keys-value keys-as-${format}`} role="group" aria-label={label} tabIndex={0}>
        {value === '' ? <i class="muted">empty</i> : content}
      </pre>
      {isCut && (
        <div class="row keys-between">
          <small class="muted">This is only the beginning of {formatBytes(value.length)}.</small>
          {limit < SHOWN_MAX && (
            <Button
              onClick={() => {
                setFactor(4 * factor)
              }}
            >
              Show more
            </Button>
          )}
        </div>
      )}
    </>
  )
}

function contentOf(
  value: Bytes,
  format: Format,
  limit: number
): { content: Array<JSX.Element | string>; isCut: boolean } {
  if (format === 'hex')
    return { content: [hexDump(slice(value, 0, limit), innerWidth < 640 ? 8 : 16)], isCut: value.length > limit }
  const text = readableText(value) ?? ''
  if (format === 'text')
    return {
      content: [<span data-date={formatIfTimestamp(text)}>{text.slice(0, limit)}</span>],
      isCut: text.length > limit
    }
  const tokens: string[] = []
  let length = 0
  for (const token of indentedTokens(text)) {
    tokens.push(token.slice(0, limit - length))
    if ((length += token.length) > limit) break
  }
  const coloured = tokens.slice(0, COLOURED_TOKEN_COUNT_MAX).map((token, at) => {
    if (!/^["\w-]/.test(token)) return token
    const kind = !token.startsWith('"') ? 'literal' : tokens[at + 1] === ':' ? 'name' : 'string'
    return (
      <span class={`keys-json-${kind}`} data-date={formatIfTimestamp(token)}>
        {token}
      </span>
    )
  })
  return { content: [...coloured, tokens.slice(COLOURED_TOKEN_COUNT_MAX).join('')], isCut: length > limit }
}
