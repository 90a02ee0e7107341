import type { Mutant } from '../mutant.js'

/** Bugs in invites, revoked nodes and tokens. `breaks` begins with the invariant that must find the bug. */
export const accessMutants: readonly Mutant[] = [
  {
    id: 'invite-not-used-up',
    area: 'access',
    about: 'An invite stays unused when it admits a node.',
    breaks: 'invite-once: an invite admits at most one peer',
    file: 'src/cluster-map/admission-commands.ts',
    find: "{ ...each, state: 'used' }",
    replace: '{ ...each }',
    scenario: 'invite-race',
    seedsMax: 20,
    scenarioKind: 'access'
  },
  {
    id: 'missing-invite-forgiven',
    area: 'access',
    about: 'A closed cluster checks invites, but admits a node that shows none.',
    breaks: 'invited-only: a closed cluster admits no peer without an invite',
    file: 'src/cluster-map/admission-commands.ts',
    find: 'if (key === undefined) return `the cluster admits only invited nodes: ${NEW_INVITE_ADVICE}`',
    replace: 'if (key === undefined) return undefined',
    scenario: 'invite-race',
    seedsMax: 20,
    scenarioKind: 'access'
  },
  {
    id: 'revoked-peer-not-censored',
    area: 'access',
    about: 'A revoked peer is still sent gossip and the map, like a peer with an invite.',
    breaks: 'revoked-shut-out: a revoked peer is sent nothing but handshakes and refusals',
    file: 'src/node/connections/outbox.ts',
    find: 'all.censored(audience.isRevoked(peer))',
    replace: 'all.censored(false)',
    seedsMax: 20,
    scenarioKind: 'access'
  },
  {
    id: 'late-request-adds-token-again',
    area: 'access',
    about: 'A late copy of the request that added a token adds it again after its revocation.',
    breaks: 'token-stays-revoked: a revoked token never returns',
    file: 'src/cluster-map/token-commands.ts',
    find: 'if (epoch < revokedEpoch)',
    replace: 'if (epoch + revokedEpoch < 0)',
    scenario: 'token-request-replayed',
    seedsMax: 200,
    scenarioKind: 'access'
  }
]
