import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'

/**
 * A container of cards. If the focused element in it is removed, such as the button of a revoked token, the keyboard
 * focus moves to the heading of that element's card. Otherwise the browser would reset the focus to the top of the page.
 */
export function Cards(props: { readonly class?: string; readonly children: ComponentChildren }): JSX.Element {
  const ref = useRef<HTMLDivElement>(null)
  useEffect(() => {
    const view = ref.current!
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
  return <div ref={ref} class="stack" {...props} />
}
