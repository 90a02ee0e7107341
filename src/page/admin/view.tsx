import type { JSX } from 'preact'
import { type Rights, useJson } from '../api/index.js'
import { Card, Problem } from '../parts/index.js'
import { SignIn } from '../shell/sign-in.js'
import { Invites } from './invites.js'
import { Members } from './members.js'
import { Scale } from './scale.js'
import { Tokens } from './tokens.js'

export function AdminView (): JSX.Element {
  const { data: rights, error } = useJson<Rights>('/v1/rights', 30_000)
  if (rights === undefined) return <Problem error={error} />
  if (!rights.admin) {
    return (
      <Card title='Sign in as an administrator' class='sign-in'>
        <p>The token <b>{rights.name}</b> may not change the cluster, nor see its tokens and invites.</p>
        <SignIn />
      </Card>
    )
  }
  return (
    <>
      <div class='columns'><Scale /><Members /></div>
      <Tokens ownName={rights.name} />
      <Invites />
    </>
  )
}
