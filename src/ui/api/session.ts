import { ObservableValue } from './observable-value.ts'

/**
 * Returns an observable string that is saved in the browser's storage. If storage is blocked, it is kept only in
 * memory.
 */
export function storedText(area: 'sessionStorage' | 'localStorage', name: string): ObservableValue<string | undefined> {
  try {
    const storage = window[area]
    const store = new ObservableValue(storage.getItem(name) ?? undefined)
    store.subscribe(() => {
      if (store.value === undefined) storage.removeItem(name)
      else storage.setItem(name, store.value)
    })
    return store
  } catch {
    return new ObservableValue<string | undefined>(undefined)
  }
}

/** The token that is sent with every request. It is forgotten when the tab closes. */
export const token = storedText('sessionStorage', 'gokeydb.token')

/** The error message of the node's 401 response. While it is set, the sign-in form is shown. */
export const authError = new ObservableValue<string | undefined>(undefined)

/** Whether the sign-in dialog for switching to another token is open. */
export const isSigningIn = new ObservableValue(false)

/**
 * Switches to another token, or signs out if undefined. Either way the view is rebuilt, so nothing remains that the
 * former token has read.
 */
export function changeToken(secret: string | undefined): void {
  token.set(secret)
  authError.set(undefined)
  isSigningIn.set(false)
}
