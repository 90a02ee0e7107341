import type { JSX } from 'preact'
import { TextField } from './controls.tsx'
import { formatInterval, parseSeconds } from './times.ts'

interface Props {
  /** The hint that tells the user what leaving the field empty means. */
  readonly hint: string
  /** The default is a hundred years. Much later expiries would be shortened by the node. */
  readonly dayCountMax?: number
  readonly value: string
  readonly onChange: (text: string) => void
}

/** The input for an expiry. Its form can be submitted only if the input is empty or `parseSeconds` accepts it. */
export function DurationField({ hint, dayCountMax = 36_500, ...input }: Props): JSX.Element {
  const seconds = parseSeconds(input.value)
  const isValid = seconds === undefined ? input.value.trim() === '' : seconds <= dayCountMax * 86_400
  const error = isValid ? undefined : `Write a time above 0 and up to ${dayCountMax}d, such as 30s, 10m, 2h or 7d.`
  return (
    <TextField
      {...input}
      label="Expires after"
      hint={seconds === undefined ? hint : `${formatInterval(1000 * seconds)} from now.`}
      error={error}
      placeholder="30s, 10m, 2h, 7d"
      inputRef={(element) => element?.setCustomValidity(error ?? '')}
    />
  )
}
