import { ObservableValue, useStore } from './observable-value.ts'
import { mayLeave } from './unsaved.ts'

const hash = new ObservableValue(location.hash)

/** The state of each history entry that was shown. It tells Back and Forward from a link or a typed address. */
const SHOWN = 'shown'
history.replaceState(SHOWN, '')

// Not every browser can cancel a navigation, so one that the user does not confirm is undone.
addEventListener('hashchange', () => {
  if (location.hash === hash.value) return
  if (mayLeave()) navigate(location.hash)
  else if (history.state === SHOWN) history.pushState(SHOWN, '', hash.value)
  else history.back()
})

/** Goes to an address of `hashFor`, without asking about an unsaved edit. */
export function navigate(to: string, { replaces = to === location.hash } = {}): void {
  history[replaces ? 'replaceState' : 'pushState'](SHOWN, '', to || undefined)
  hash.set(to)
}

/** The address of a view, such as `#/keys?key=a`. */
export function hashFor(view: string, parameters: Readonly<Record<string, string>> = {}): string {
  const query = new URLSearchParams(parameters).toString()
  return `#/${view}${query === '' ? '' : '?'}${query}`
}

/** The reverse of `hashFor`, for the page's current address. */
export function useLocation(): { readonly view: string; readonly parameters: URLSearchParams } {
  const [, view = '', query = ''] = /^#\/([^?]*)\??(.*)$/.exec(useStore(hash)) ?? []
  return { view, parameters: new URLSearchParams(query) }
}
