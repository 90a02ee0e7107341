import { SYSTEM_PARTITION } from '../../base/index.ts'
import { isClosed, memberById } from '../../core/cluster-map/index.ts'
import type { Measurements, NodeCounts, StatusReport } from '../../ports/index.ts'
import { KEY_BYTES_MAX, TIMEOUT_MS_MAX, VALUE_BYTES_MAX } from '../../ports/index.ts'
import { computeRates } from './activity-report.ts'
import { checkAdmission, readinessReport } from './readiness.ts'
import type { NodeView } from './context.ts'

/** The state of this node, as `GET /status` returns it. */
export function statusReport(view: NodeView): StatusReport {
  const { options, cluster, replicas, nowMs } = view
  const { map } = cluster
  const control = view.controlFigures()
  const failedChecks = readinessReport(view).checks.filter(({ ok }) => !ok)
  const coordinator = replicas.get(SYSTEM_PARTITION)?.master
  const replicaTransfer = view.transferProgress.report(nowMs)
  return {
    name: options.name,
    peer: options.peer,
    version: options.version,
    memberId: cluster.selfMember,
    clusterId: cluster.clusterId,
    clusterName: map?.clusterName ?? options.clusterName,
    epoch: cluster.epoch,
    clusterVersion: cluster.clusterVersions.report,
    partitioning: control.partitioning(),
    time: view.time.report(nowMs),
    coordinator: map === undefined || coordinator === undefined ? undefined : memberById(map, coordinator)?.name,
    generation: view.boot.generation,
    uptimeMs: Math.round(nowMs - view.startedMs),
    multiaddrs: view.transport.multiaddrs(),
    http: options.http,
    admitted: checkAdmission(view).ok,
    needsInvites: isClosed(map),
    ready: failedChecks.length === 0,
    reasons: failedChecks.map(({ name, detail }) => `${name}: ${detail}`),
    failedChecks,
    limits: {
      keyBytesMax: KEY_BYTES_MAX,
      valueBytesMax: VALUE_BYTES_MAX,
      timeoutMsMax: TIMEOUT_MS_MAX,
      requestsMax: options.tuning.requestsMax,
      memoryBytes: options.memoryBytes
    },
    requests: view.storeFigures().admitted,
    remembered: countRemembered(view),
    storage: view.partitionFigures().storage,
    integrity: view.integrityFigures().report(),
    partitions: {
      count: map?.partitions.length ?? 0,
      replicas: replicas.queues.size,
      masters: [...replicas.queues.all()].filter(({ replica }) => replica.isMaster).length,
      masterless: control.masterless()
    },
    ...control.tolerance(),
    ...(replicaTransfer && { replicaTransfer })
  }
}

/** Counts the requests and the peers for which this node keeps state in memory. */
export function countRemembered(view: NodeView): NodeCounts {
  const [store, cluster] = [view.storeFigures(), view.clusterFigures().remembered()]
  const all = [store, view.partitionFigures(), view.controlFigures(), cluster, view.integrityFigures()]
  const counts = Object.fromEntries(all.flatMap(({ inFlight }) => Object.entries(inFlight)))
  return {
    inFlight: { ...counts, surveyClients: view.surveys.count },
    perPeer: { ...cluster.perPeer, ...store.perPeer },
    peers: cluster.peers
  }
}

/** The figures for `/metrics` and Redis' `INFO` that `/status` does not have. */
export function collectMeasurements(view: NodeView): Measurements {
  const [store, partitions] = [view.storeFigures(), view.partitionFigures()]
  const queues = [...store.queues, ...partitions.queues]
  return { ...store, ...partitions, ...view.clusterFigures(), queues, rates: () => computeRates([store.traffic()]) }
}
