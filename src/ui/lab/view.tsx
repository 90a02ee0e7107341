import type { JSX } from 'preact'
import type { LabReport } from '../../ports/index.ts'
import { live, useStore } from '../api/index.ts'
import { byName, colourOf } from '../cluster/colours.ts'
import { Ring } from '../cluster/ring.tsx'
import { HealthSummary } from '../cluster/health-summary.tsx'
import { Card, ErrorNotice, SwitchTokenButton } from '../parts/index.ts'
import { Command } from './command.tsx'
import { Nodes } from './nodes.tsx'
import { Guarantees } from './guarantees.tsx'
import { Timeline } from './timeline.tsx'
import { useLab } from './use-lab.ts'

export function LabView(): JSX.Element {
  const { status, pollError, sendError, send } = useLab()
  if (status === undefined)
    return pollError === undefined ? <p class="empty">Connecting…</p> : <ErrorNotice error={pollError} />
  if (!status.available) return <NoLab needsAdmin={status.reason === 'needs_admin'} />
  // Assigns colours in the same order as the cluster view.
  for (const name of status.nodes.map((node) => node.name).sort(byName)) colourOf(name)
  const ownState = status.nodes.find(({ name }) => name === status.node)?.state
  const isDown = ownState === 'killed' || ownState === 'frozen'
  const props = { report: status, isAway: isDown || pollError !== undefined, send }
  return (
    <>
      <div class="lab-columns">
        <Nodes {...props} error={sendError ?? (pollError?.code === 'unreachable' ? undefined : pollError)} />
        <Cluster report={status} isDown={isDown} />
        <Guarantees {...props} />
      </div>
      <Timeline {...props} />
    </>
  )
}

/**
 * Shows the cluster as one node sees it: the ring diagram of the partitions, and the health summary. The summary is
 * below the ring, so that the ring does not jump when health findings come and go. The findings' advice is left out,
 * because it is meant for real failures, not for those caused in the lab.
 */
function Cluster({ report: { node }, isDown }: { readonly report: LabReport; readonly isDown: boolean }): JSX.Element {
  const { overview, error } = useStore(live)
  const isStale = isDown || error !== undefined
  return (
    <Card title={`As ${node} sees it`} class="lab-cluster">
      {overview !== undefined && overview.partitions.length > 0 && (
        <div class={isStale ? 'cluster-stale' : undefined}>
          <Ring overview={overview} chosenNode={undefined} />
        </div>
      )}
      {isDown ? (
        <p class="lab-away">
          {node} serves this page, which stands still until the lab brings {node} back in a few seconds. A running check
          continues meanwhile.
        </p>
      ) : (
        overview !== undefined && (
          <HealthSummary
            health={{
              ...overview.health,
              findings: overview.health.findings.map((finding) => ({ ...finding, next: '' }))
            }}
            isStale={isStale}
          />
        )
      )}
    </Card>
  )
}

function NoLab({ needsAdmin }: { readonly needsAdmin: boolean }): JSX.Element {
  return (
    <Card
      title={needsAdmin ? 'The fault lab is for administrators' : 'This cluster has no fault lab'}
      class="lab-absent"
    >
      <p>In the fault lab you kill, freeze and isolate nodes, and watch that no write is lost and no read is stale.</p>
      {needsAdmin ? (
        <div class="row">
          <SwitchTokenButton kind="primary" />
        </div>
      ) : (
        <p>
          It exists only on a cluster that runs on one machine, for trying things out:{' '}
          <Command text="npx gokeydb local" /> If you have started this node of such a cluster by hand, open the web UI
          of another one.
        </p>
      )}
    </Card>
  )
}
