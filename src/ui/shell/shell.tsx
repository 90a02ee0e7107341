import type { JSX } from 'preact'
import { useEffect, useErrorBoundary, useRef } from 'preact/hooks'
import { asApiError, hashFor, hasUnsaved, mayLeave, useLocation, useStore } from '../api/index.ts'
import { useLiveOverview } from '../api/live.ts'
import { changeToken, isSigningIn, authError, token } from '../api/session.ts'
import { Button, Card, Dialog, Notice, ErrorNotice } from '../parts/index.ts'
import { Announcements } from '../parts/notice.tsx'
import { ContactNotice, HealthMark } from './connection.tsx'
import { SignIn } from './sign-in.tsx'
import { ThemeSwitch } from './theme.tsx'
import { type View, VIEWS } from './views.ts'

/**
 * The frame around every view. It shows the navigation and the sign-in form, and keeps the stream of cluster overviews
 * open.
 */
export function Shell(): JSX.Element {
  const { view: name, parameters } = useLocation()
  const db = parameters.get('db')
  const view = VIEWS.find((each) => each.name === name) ?? VIEWS[0]
  const secret = useStore(token)
  const rejected = useStore(authError)
  const heading = useRef<HTMLHeadingElement>(null)
  // Another token rebuilds the view, but not before its edit is saved or discarded.
  const keepsView = useStore(hasUnsaved)
  const builtFor = useRef(secret)
  if (!keepsView || secret === undefined) builtFor.current = secret
  const key = `${view.name} ${builtFor.current}`
  const shown = useRef(key)
  useLiveOverview(secret)
  useEffect(() => {
    // Focusing the heading tells a screen reader that the view has changed. The sign-in form keeps the focus for as
    // long as it is shown.
    if (shown.current !== key && rejected === undefined) heading.current?.focus()
    shown.current = key
  }, [key])
  const closeSignIn = (): void => {
    isSigningIn.set(false)
  }
  return (
    <>
      <header class="top">
        <span class="brand">
          <svg viewBox="0 0 16 16" aria-hidden="true">
            <circle cx="8" cy="8" r="5.7" />
          </svg>
          GoKeyDB
        </span>
        <nav aria-label="Views">
          {VIEWS.map((each) => (
            <a
              href={hashFor(each.name, each.hasDatabase && db !== null ? { db } : {})}
              aria-current={each === view ? 'page' : undefined}
            >
              {each.title}
            </a>
          ))}
        </nav>
        <div class="top-tools">
          <HealthMark title={view.title} />
          <ThemeSwitch />
          {secret !== undefined && (
            <Button
              kind="quiet"
              onClick={() => {
                if (mayLeave()) changeToken(undefined)
              }}
            >
              Sign out
            </Button>
          )}
        </div>
      </header>
      <main class="stack">
        <h1 ref={heading} tabIndex={-1} class="unseen">
          {view.title}
        </h1>
        <ContactNotice />
        {rejected !== undefined && (
          <Card title="Sign in" class="sign-in">
            {secret !== undefined && (
              <Notice tone="warning">
                <p class="sentence">{rejected}</p>
              </Notice>
            )}
            <SignIn />
          </Card>
        )}
        {(rejected === undefined || keepsView) && <ViewErrorBoundary key={key} view={view} />}
      </main>
      {useStore(isSigningIn) && (
        <Dialog title="Use another token" onClose={closeSignIn}>
          <SignIn onCancel={closeSignIn} />
        </Dialog>
      )}
      <Announcements />
    </>
  )
}

/** Catches a view's errors, so that a bug in one view leaves the others usable. */
function ViewErrorBoundary({ view: { Content } }: { readonly view: View }): JSX.Element {
  const [thrown] = useErrorBoundary((error) => {
    reportError(error)
  }) as [unknown, unknown]
  return thrown === undefined ? (
    <Content />
  ) : (
    <ErrorNotice error={asApiError(`This view has failed; reload the page. ${asApiError(thrown).message}`)} />
  )
}
