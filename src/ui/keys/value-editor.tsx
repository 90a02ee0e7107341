import type { JSX } from 'preact'
import { useMemo, useRef, useState } from 'preact/hooks'
import { Button, formatBytes, TextField } from '../parts/index.ts'
import { type Bytes, fromArray } from './bytes.ts'
import { FormatChoice } from './value.tsx'
import {
  type Draft,
  type Format,
  HEX_EDIT_BYTES_MAX,
  compactJson,
  createDraft,
  detectFormats,
  indentJson,
  readDraft,
  validateSize
} from './values.ts'

/**
 * The editor's content: a draft (the value as editable text, JSON or hex), or raw bytes that cannot be edited in any
 * format.
 */
export type Content = Draft | { readonly format?: undefined; readonly value: Bytes }

export const contentOf = (value: Bytes, format: Format): Content =>
  createDraft(value, format) ?? createDraft(value, 'hex') ?? { value }

export const readContent = (content: Content): ReturnType<typeof readDraft> =>
  content.format === undefined ? content : readDraft(content)

interface EditorProps {
  readonly content: Content
  /**
   * The editor's content converted to the value's bytes, or the error if it is invalid. The result of
   * `readContent(content)`.
   */
  readonly read: ReturnType<typeof readDraft>
  readonly onChange: (content: Content) => void
}

export function ValueEditor({ content, read: { value, error }, onChange }: EditorProps): JSX.Element {
  const fileInput = useRef<HTMLInputElement>(null)
  const [rejection, setRejection] = useState<string>()
  const possible = useMemo((): Format[] => {
    if (value === undefined) return ['hex']
    return [
      ...(createDraft(value, 'text') === undefined ? [] : (['text', 'json'] as const)),
      ...(value.length > HEX_EDIT_BYTES_MAX ? [] : (['hex'] as const))
    ]
  }, [value])
  const change = (next: Content): void => {
    setRejection(undefined)
    onChange(next)
  }
  const upload = async (input: HTMLInputElement): Promise<void> => {
    const file = input.files?.[0]
    input.value = '' // so that the same file can be chosen again
    if (file === undefined) return
    if (validateSize(file.size) !== undefined)
      return setRejection(`${file.name} was not loaded. ${validateSize(file.size)}`)
    const bytes = fromArray(new Uint8Array(await file.arrayBuffer()))
    change(contentOf(bytes, detectFormats(bytes)[0]))
  }
  const rewrite = (how: (json: string) => string | undefined) => (): void => {
    if (content.format !== 'json' || error !== undefined) return
    const text = how(content.text)
    if (text === undefined) setRejection('With indentation, the value would have more than 8 MiB.')
    else change({ ...content, text })
  }
  return (
    <>
      <div class="row keys-between">
        <FormatChoice
          format={content.format}
          possible={possible}
          onChange={(format) => {
            if (value !== undefined) change(contentOf(value, format))
          }}
        />
        <div class="row">
          {content.format === 'json' &&
            Object.entries({ Indent: indentJson, Compact: compactJson }).map(([label, how]) => (
              <Button kind="quiet" isBusy={error !== undefined} onClick={rewrite(how)}>
                {label}
              </Button>
            ))}
          <Button
            kind="quiet"
            onClick={() => {
              fileInput.current?.click()
            }}
          >
            Upload a file
          </Button>
          <input
            ref={fileInput}
            type="file"
            hidden
            onChange={(event) => {
              upload(event.currentTarget).catch((thrown: unknown) => {
                setRejection(`The file was not loaded: ${String(thrown)}`)
              })
            }}
          />
        </div>
      </div>
      {rejection !== undefined && (
        <p class="field-error" role="alert">
          {rejection}
        </p>
      )}
      {content.format === undefined ? (
        <p class="keys-value muted">
          {formatBytes(content.value.length)} that cannot be edited as text, and are too many to edit as hex. To change
          them, upload a file.
        </p>
      ) : (
        <TextField
          label="Value"
          hint={value === undefined ? undefined : formatBytes(value.length)}
          error={error}
          class="keys-editor"
          rows={12}
          value={content.text}
          onChange={(text) => change({ ...content, text })}
        />
      )}
    </>
  )
}
