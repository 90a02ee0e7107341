import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Traffic } from '../activity/traffic.tsx'
import { useActivity } from '../activity/use-activity.ts'
import { live, useStore } from '../api/index.ts'
import { Cards } from '../parts/index.ts'
import { isInProgress } from './changes.ts'
import { byName, colourOf } from './colours.ts'
import { Nodes } from './nodes.tsx'
import { Partitions } from './partitions.tsx'
import { RunningPlan } from './plan.tsx'
import { RecentChanges } from './recent.tsx'
import { Scrubs } from './scrubs.tsx'
import { HealthSummary } from './health-summary.tsx'
import { Totals } from './totals.tsx'

export function ClusterView(): JSX.Element | null {
  const { overview, error } = useStore(live)
  const [wantedNode, setWantedNode] = useState<string>()
  if (overview === undefined) return error === undefined ? <p class="empty">Connecting…</p> : null
  const isStale = error !== undefined
  const names = overview.members.map(({ name }) => name).sort(byName)
  for (const name of names) colourOf(name) // sorted, so that every node's web UI has the same colours
  const chosenNode = names.find((name) => name === wantedNode)
  // The table of nodes says all about a single partition.
  const hasRing = overview.partitions.length > 1
  return (
    <>
      <HealthSummary health={overview.health} members={overview.members} isStale={isStale} />
      {overview.partitions.length > 0 && (
        <div class={isStale ? 'stack cluster-stale' : 'stack'}>
          <Totals overview={overview} />
          <CurrentTraffic />
          <div class={hasRing ? 'cluster-columns' : undefined}>
            {hasRing && <Partitions overview={overview} chosenNode={chosenNode} />}
            <Cards>
              {overview.plan !== null && isInProgress(overview.plan) && !isStale && <RunningPlan {...overview.plan} />}
              <Nodes overview={overview} chosenNode={chosenNode} onChoose={hasRing ? setWantedNode : undefined} />
              <RecentChanges />
            </Cards>
          </div>
          <Scrubs members={overview.members} />
        </div>
      )}
    </>
  )
}

/** Shows the request rates. It is a separate component, so that new rates do not re-render the whole view. */
function CurrentTraffic(): JSX.Element {
  return <Traffic {...useActivity()} />
}
