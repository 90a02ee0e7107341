import type { JSX } from 'preact'
import { type Rights, useJson } from '../api/index.js'
import { Card, Problem, useKeptFocus } from '../parts/index.js'
import { SignIn } from '../shell/sign-in.js'
import { Invites } from './invites.js'
import { Members } from './members.js'
import { Scale } from './scale.js'
import { Tokens } from './tokens.js'

export function AdminView(): JSX.Element {
  const { data: rights, error } = useJson<Rights>('/v1/rights', 30_000)
  if (rights === undefined) return <Problem error={error} />
  if (!rights.admin) {
    return (
      <Card title="Sign in as an administrator" class="sign-in">
        <p>
          The token <b>{rights.name}</b> may not change the cluster, nor see its tokens and invites.
        </p>
        <SignIn />
      </Card>
    )
  }
  return <Administration ownName={rights.name} />
}

function Administration({ ownName }: { readonly ownName: string }): JSX.Element {
  return (
    <div ref={useKeptFocus()} class="stack">
      <div class="columns admin-columns">
        <Scale />
        <Members />
      </div>
      <Tokens ownName={ownName} />
      <Invites />
    </div>
  )
}
