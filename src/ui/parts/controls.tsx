import type { ButtonHTMLAttributes, JSX, InputHTMLAttributes, Ref, SelectHTMLAttributes } from 'preact'
import { useId } from 'preact/hooks'

interface ButtonProps extends Omit<ButtonHTMLAttributes, 'class'> {
  readonly kind?: 'plain' | 'primary' | 'danger' | 'quiet'
  /** Makes the button ignore clicks. Unlike a `disabled` button, it keeps the keyboard focus. */
  readonly isBusy?: boolean
}

export function Button({ kind = 'plain', isBusy = false, onClick, ...rest }: ButtonProps): JSX.Element {
  const click: ButtonProps['onClick'] = (event) => {
    // The second click of a double click must not confirm a prompt that the first has opened, such as "Delete anyway".
    if (isBusy || (event.detail > 1 && (kind === 'danger' || kind === 'primary'))) event.preventDefault()
    else onClick?.(event)
  }
  return <button type="button" class={`button ${kind}`} aria-disabled={isBusy} onClick={click} {...rest} />
}

interface ToggleProps extends Pick<ButtonProps, 'kind'> {
  readonly isOn: boolean
  readonly labels: readonly [whileOff: string, whileOn: string]
  readonly onChange: (isOn: boolean) => void
}

/** A button that switches between two states, and names the other one. */
export const Toggle = ({ kind = 'quiet', isOn, labels, onChange }: ToggleProps): JSX.Element => (
  <Button kind={kind} onClick={() => onChange(!isOn)}>
    {labels[Number(isOn)]}
  </Button>
)

interface FieldProps {
  readonly label: string
  readonly hint?: string | undefined
  /** What is wrong with the input. It replaces the hint. */
  readonly error?: string | undefined
  /** Makes the control, which has to take these attributes: `{(control) => <input {...control} />}`. */
  readonly children: (control: { id: string; 'aria-describedby': string; 'aria-invalid': boolean }) => JSX.Element
}

/** A label, an input, select or textarea, and a hint. */
export function Field({ label, hint, error, children }: FieldProps): JSX.Element {
  const id = useId()
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {children({ id, 'aria-describedby': `${id}-hint`, 'aria-invalid': error !== undefined })}
      <small id={`${id}-hint`} class={error === undefined ? 'muted' : 'field-error'}>
        {error ?? hint}
      </small>
    </div>
  )
}

interface TextFieldProps extends Omit<FieldProps, 'children'>, Omit<InputHTMLAttributes, 'label' | 'onChange' | 'ref'> {
  readonly value: string
  readonly onChange: (value: string) => void
  /** Makes it a text area of this height. */
  readonly rows?: number
  readonly inputRef?: Ref<HTMLInputElement> | undefined
}

/** A field for names, keys and values, which the browser must not complete or correct. */
export function TextField({ label, hint, error, onChange, inputRef, ...rest }: TextFieldProps): JSX.Element {
  const Control = (rest.rows === undefined ? 'input' : 'textarea') as 'input'
  const verbatim = { autocomplete: 'off', autocapitalize: 'off', spellcheck: false } as const
  return (
    <Field label={label} hint={hint} error={error}>
      {(control) => (
        <Control
          {...control}
          {...verbatim}
          {...(rest as InputHTMLAttributes)}
          ref={inputRef ?? null}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      )}
    </Field>
  )
}

interface SelectProps extends Omit<SelectHTMLAttributes, 'onChange' | 'ref'> {
  /** Pairs of a value and its name. */
  readonly options: Iterable<readonly [value: string | number, name: string, isDisabled?: boolean]>
  readonly onChange: (value: string) => void
}

export function Select({ options, onChange, ...rest }: SelectProps): JSX.Element {
  return (
    <select {...(rest as SelectHTMLAttributes)} onChange={(event) => onChange(event.currentTarget.value)}>
      {Array.from(options, ([value, name, isDisabled]) => (
        <option value={value} disabled={isDisabled}>
          {name}
        </option>
      ))}
    </select>
  )
}

export function SelectField({ label, hint, ...select }: SelectProps & Pick<FieldProps, 'label' | 'hint'>): JSX.Element {
  return (
    <Field label={label} hint={hint}>
      {(control) => <Select {...control} {...select} />}
    </Field>
  )
}

interface PageButtonsProps<Cursor> {
  /** The cursors of all pages up to and including the current one. */
  readonly cursors: readonly Cursor[]
  readonly next: Cursor | undefined
  readonly onTurn: (cursors: Cursor[]) => void
}

/** The buttons Previous and Next, if there are several pages. */
export function PageButtons<Cursor>({ cursors, next, onTurn }: PageButtonsProps<Cursor>): JSX.Element | null {
  if (cursors.length <= 1 && next === undefined) return null
  return (
    <div class="row end">
      <Button isBusy={cursors.length === 1} onClick={() => onTurn(cursors.slice(0, -1))}>
        Previous
      </Button>
      <Button isBusy={next === undefined} onClick={() => onTurn([...cursors, next!])}>
        Next
      </Button>
    </div>
  )
}
