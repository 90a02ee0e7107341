import type { RefObject } from 'preact'
import { useEffect, useRef } from 'preact/hooks'

/**
 * If an element is removed while it has the focus, as the button of a revoked token is, the browser sends the keyboard
 * back to the top of the page. Inside the element that gets this ref, the focus goes to the heading of the card
 * instead.
 */
export function useKeptFocus(): RefObject<HTMLDivElement> {
  const ref = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const view = ref.current
    if (view === null) return undefined
    const cards = (): Element[] => [...view.querySelectorAll('.card')]
    // The element that last had the focus, and the index of its card. The index is stored instead of the card, because
    // a re-render may replace the card.
    let last: { readonly element: Element; readonly position: number } | undefined
    view.addEventListener('focusin', ({ target }) => {
      last = { element: target as Element, position: cards().findIndex((card) => card.contains(target as Element)) }
    })
    const observer = new MutationObserver(() => {
      if (last === undefined || last.element.isConnected || document.activeElement !== document.body) return
      const heading = cards()[last.position]?.querySelector('h2')
      last = undefined
      heading?.setAttribute('tabindex', '-1')
      heading?.focus({ preventScroll: true })
    })
    observer.observe(view, { childList: true, subtree: true })
    return () => {
      observer.disconnect()
    }
  }, [])
  return ref
}
