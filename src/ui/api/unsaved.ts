import { useLayoutEffect } from 'preact/hooks'
import { ObservableValue } from './observable-value.ts'

/** Whether a form has an edit that is not saved. */
export const hasUnsaved = new ObservableValue(false)

/** Prompts for confirmation if an edit would be lost. */
export const mayLeave = (): boolean => !hasUnsaved.value || confirm('Discard your edit? It is not saved.')

/** While `isUnsaved`, the user is prompted before any navigation, and the view stays if the token ends. */
export function useUnsaved(isUnsaved: boolean): void {
  useLayoutEffect(() => {
    if (!isUnsaved) return undefined
    const ask = (event: Event): void => event.preventDefault()
    hasUnsaved.set(true)
    addEventListener('beforeunload', ask)
    return () => {
      hasUnsaved.set(false)
      removeEventListener('beforeunload', ask)
    }
  }, [isUnsaved])
}
