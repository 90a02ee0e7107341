import type { JSX } from 'preact'
import { Field } from './controls.js'
import { formatDuration, parseDuration } from './times.js'

const ERROR = 'Write a time above 0, such as 30s, 10m, 2h or 7d.'

interface Props {
  readonly label: string
  /** The hint that tells the user what leaving the field empty means. */
  readonly hint: string
  readonly value: string
  readonly onChange: (text: string) => void
}

/** A duration input. Its form can be submitted only if the input is empty or `parseDuration` accepts it. */
export function DurationField({ label, hint, value, onChange }: Props): JSX.Element {
  const seconds = parseDuration(value)
  const error = seconds === undefined && value.trim() !== '' ? ERROR : undefined
  return (
    <Field
      label={label}
      hint={seconds === undefined ? hint : `${formatDuration(1000 * seconds)} from now.`}
      error={error}
    >
      {(control) => (
        <input
          {...control}
          ref={(input) => {
            input?.setCustomValidity(error ?? '')
          }}
          placeholder="30s, 10m, 2h, 7d"
          autocomplete="off"
          autocapitalize="off"
          value={value}
          onInput={(event) => {
            onChange(event.currentTarget.value)
          }}
        />
      )}
    </Field>
  )
}
