import { useLayoutEffect } from 'preact/hooks'

let hasUnsaved = false

/** Prompts for confirmation if an edit would be lost. */
export const mayLeave = (): boolean => !hasUnsaved || confirm('Discard your edit? It is not saved.')

/** While `isUnsaved`, the user is prompted before following a link, reloading or closing the tab. */
export function useUnsaved(isUnsaved: boolean): void {
  useLayoutEffect(() => {
    if (!isUnsaved) return undefined
    const abort = new AbortController()
    const { signal } = abort
    hasUnsaved = true
    addEventListener(
      'beforeunload',
      (event) => {
        event.preventDefault()
      },
      { signal }
    )
    addEventListener(
      'click',
      (event) => {
        if ((event.target as Element).closest('a[href^="#"]') !== null && !mayLeave()) event.preventDefault()
      },
      { signal }
    )
    return () => {
      hasUnsaved = false
      abort.abort()
    }
  }, [isUnsaved])
}
