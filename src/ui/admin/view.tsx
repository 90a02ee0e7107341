import type { JSX } from 'preact'
import type { TokenPermissions } from '../api/index.ts'
import { Card, Cards } from '../parts/index.ts'
import { SignIn } from '../shell/sign-in.tsx'
import { withPermissions } from '../keys/databases.tsx'
import { Invites } from './invites.tsx'
import { Members } from './members.tsx'
import { Scale } from './scale.tsx'
import { Tokens } from './tokens.tsx'

export const AdminView = withPermissions(Admin)

function Admin({ permissions }: { readonly permissions: TokenPermissions }): JSX.Element {
  if (!permissions.admin) {
    return (
      <Card title="Sign in as an administrator" class="sign-in">
        <p>
          The token <b>{permissions.name}</b> may not change the cluster, nor see its tokens and invites.
        </p>
        <SignIn />
      </Card>
    )
  }
  return (
    <Cards>
      <div class="columns">
        <Scale />
        <Members />
      </div>
      <Tokens own={permissions} />
      <Invites />
    </Cards>
  )
}
