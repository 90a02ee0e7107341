import { SYSTEM_PARTITION } from '../../base/index.ts'
import { isClosed, memberById } from '../../core/cluster-map/index.ts'
import type { StatusReport } from '../../ports/index.ts'
import { KEY_BYTES_MAX, TIMEOUT_MS_MAX, VALUE_BYTES_MAX } from '../../ports/index.ts'
import { collectCounters } from './counters.ts'
import { partitioningReport } from './partitioning.ts'
import { checkAdmission, readinessReport } from './readiness.ts'
import { domainTolerance, failureTolerance } from '../control/index.ts'
import { toleranceView } from './reports.ts'
import type { NodeView } from './reports.ts'

/** The state of this node, as `GET /status` returns it. */
export function statusReport(view: NodeView): StatusReport {
  const { options, cluster } = view
  const readiness = readinessReport(view)
  const failedChecks = readiness.checks.filter(({ ok }) => !ok)
  const tolerance = toleranceView(view)
  const { zones, machines } = domainTolerance(tolerance, () => view.rebalancer.reportedZones(view.nowMs))
  const replicaTransfer = view.transferProgress.report(view.nowMs)
  return {
    name: options.name,
    peer: options.peer,
    version: options.version,
    memberId: cluster.selfMember,
    clusterId: cluster.clusterId,
    clusterName: cluster.map?.clusterName ?? options.clusterName,
    epoch: cluster.epoch,
    clusterVersion: cluster.clusterVersions.report,
    partitioning: partitioningReport(view),
    time: view.time.report(view.nowMs),
    coordinator: coordinatorOf(view),
    generation: view.boot.generation,
    uptimeMs: Math.round(view.nowMs - view.startedMs),
    multiaddrs: view.transport.multiaddrs(),
    http: options.http,
    admitted: checkAdmission(view).ok,
    needsInvites: isClosed(cluster.map),
    ready: readiness.ready,
    reasons: failedChecks.map(({ name, detail }) => `${name}: ${detail}`),
    failedChecks,
    limits: {
      keyBytesMax: KEY_BYTES_MAX,
      valueBytesMax: VALUE_BYTES_MAX,
      timeoutMsMax: TIMEOUT_MS_MAX,
      requestsMax: options.tuning.requestsMax,
      memoryBytes: options.memoryBytes
    },
    ...collectCounters(view),
    failureTolerance: failureTolerance(tolerance),
    ...(replicaTransfer === undefined ? {} : { replicaTransfer }),
    ...(zones.length === 0 ? {} : { zones }),
    ...(machines.length === 0 ? {} : { machines })
  }
}

function coordinatorOf({ cluster, replicas }: NodeView): string | undefined {
  const master = replicas.get(SYSTEM_PARTITION)?.master
  return cluster.map === undefined || master === undefined ? undefined : memberById(cluster.map, master)?.name
}
