import type { ComponentChildren, JSX } from 'preact'
import { useId, useLayoutEffect, useRef } from 'preact/hooks'
import { useAction } from '../api/index.ts'
import { Button } from './controls.tsx'
import { ErrorNotice } from './notice.tsx'

interface DialogProps {
  readonly title: string
  /** Called to close the dialog, also on Escape. The parent must then stop rendering it. */
  readonly onClose: () => void
  readonly children?: ComponentChildren
}

/**
 * A modal dialog, open for as long as it is rendered. The browser keeps the focus inside, and gives it back afterwards.
 */
export function Dialog({ title, onClose, children }: DialogProps): JSX.Element {
  const element = useRef<HTMLDialogElement>(null)
  const id = useId()
  useLayoutEffect(() => {
    const dialog = element.current
    dialog?.showModal()
    return () => {
      dialog?.close()
    }
  }, [])
  return (
    <dialog ref={element} aria-labelledby={id} onCancel={onClose}>
      <div class="stack">
        <h2 id={id}>{title}</h2>
        {children}
      </div>
    </dialog>
  )
}

interface FormDialogProps extends DialogProps {
  /** The label of the button that submits, such as "Delete 12 keys". */
  readonly action: string
  readonly kind?: 'primary' | 'danger'
  /** The notice of a conflict. While there is one, the form cannot be submitted. */
  readonly conflict?: JSX.Element | undefined
  /** Called when the user submits the dialog's form. If the promise rejects, the dialog shows the error. */
  readonly onSubmit: () => Promise<void>
}

/** A dialog with fields. The focus begins in the first, and Enter submits. */
export function FormDialog({
  title,
  action,
  kind = 'primary',
  conflict,
  onSubmit,
  onClose,
  children
}: FormDialogProps): JSX.Element {
  const { isBusy, error, run } = useAction()
  return (
    <Dialog title={title} onClose={onClose}>
      <form
        class="stack"
        onSubmit={(event) => {
          event.preventDefault()
          if (conflict === undefined) run(onSubmit)
        }}
      >
        {children}
        {conflict}
        <ErrorNotice error={error} />
        <div class="row end">
          <Button onClick={onClose}>Go back</Button>
          <Button kind={kind} type="submit" isBusy={isBusy || conflict !== undefined}>
            {action}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

interface ConfirmProps extends Omit<FormDialogProps, 'onSubmit'> {
  /** The dialog closes if this succeeds, and shows the error if not. */
  readonly onConfirm: () => Promise<void>
}

/** A confirmation dialog for an irreversible action. The focus starts on the cancel button. */
export function Confirm({ onConfirm, ...dialog }: ConfirmProps): JSX.Element {
  return <FormDialog kind="danger" {...dialog} onSubmit={() => onConfirm().then(dialog.onClose)} />
}
