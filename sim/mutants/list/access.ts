import type { Mutant } from '../mutant.ts'

/**
 * Bugs in invites, revoked nodes and tokens, planted to test the simulator. Each `breaks` begins with the name of the
 * invariant that must detect the bug.
 */
export const accessMutants: readonly Mutant[] = [
  {
    id: 'invite-not-used-up',
    area: 'access',
    about: 'An invite stays unused when it admits a node.',
    breaks: 'invite-once: an invite admits at most one peer',
    file: 'src/core/cluster-map/admission-commands.ts',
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
    file: 'src/core/cluster-map/admission-commands.ts',
    find: 'if (key === undefined) return NO_INVITE_TEXT',
    replace: 'if (key === undefined) return undefined',
    scenario: 'invite-race',
    seedsMax: 20,
    scenarioKind: 'access'
  },
  {
    id: 'revoked-peer-not-censored',
    area: 'access',
    about: 'A revoked peer is still sent gossip and the map, like a peer with an invite.',
    breaks: 'revoked-shut-out: a revoked peer is sent nothing but handshakes and rejections',
    file: 'src/node/cluster/connections/outbox.ts',
    find: 'all.filterForUntrusted(audience.isRevoked(peer))',
    replace: 'all.filterForUntrusted(false)',
    seedsMax: 20,
    scenarioKind: 'access'
  },
  {
    id: 'revocation-ignores-two-voters',
    area: 'access',
    about:
      'A revocation is checked against the current and the desired voters, but not against the steps between them.',
    breaks: 'liveness: a revocation without --force leaves every group its quorum',
    file: 'src/node/control/coordinator/map-change-validator.ts',
    find: 'groups.find(({ passesTwo }) => passesTwo)',
    replace: 'groups.find(() => false)',
    seedsMax: 0,
    testFile: 'test/node/cluster/peer-authorizer.test.ts'
  },
  {
    id: 'revocation-ignores-uncommitted-changes',
    area: 'access',
    about: 'A revocation is checked against the committed map, although an uncommitted change precedes it in the log.',
    breaks: 'liveness: a revocation without --force leaves every group its quorum',
    file: 'src/node/control/coordinator/coordinator-service.ts',
    find: '(this.#node.replicas.system.isMapChanging || this.#coordinator.validator.awaitsReport(map))',
    replace: 'this.#coordinator.validator.awaitsReport(map)',
    // The masters' reports nearly always arrive after the commit, so simulated clusters rarely show this.
    testFile: 'test/node/coordinator/undecided-changes.test.ts',
    seedsMax: 0
  },
  {
    id: 'late-request-adds-token-again',
    area: 'access',
    about: 'A late duplicate of the request that added a token adds it again after its revocation.',
    breaks: 'token-stays-revoked: a revoked token never returns',
    file: 'src/core/cluster-map/token-commands.ts',
    find: 'if (epoch < revokedEpoch)',
    replace: 'if (epoch + revokedEpoch < 0)',
    scenario: 'token-request-retried',
    seedsMax: 200,
    scenarioKind: 'access'
  },
  {
    id: 'frames-overtake-a-revocation',
    area: 'access',
    about: 'A node accepts entries and replies from a peer that knows of a revocation which the node itself lacks.',
    breaks: 'revocation: no default read or write succeeds that began after its token was revoked',
    file: 'src/node/frame-dispatcher.ts',
    find: 'if (revokedEpoch <= cluster.epoch) return false',
    replace: 'if (revokedEpoch >= 0) return false',
    scenario: 'token-revoked-unheard',
    seedsMax: 100,
    scenarioKind: 'revocations'
  }
]
