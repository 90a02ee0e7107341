import { PARTITION_REPLICA_COUNT_MAX } from '../../protocols/index.ts'
import type { YamlMappingReader } from './form.ts'
import { writeDuration } from './kinds.ts'
import { reportJoiners, reportLate } from './late.ts'
import { quote } from './scenario-error.ts'
import type { Report } from './scenario-error.ts'
import type { Scenario } from './scenario.ts'
import { validateTuning } from './setup-forms.ts'
import type { LocatedStep } from './step-form.ts'

/** Why a scenario cannot run on the production segment log instead of a model of the disk, or undefined if it can. */
export function validateForSegments({ steps }: Scenario): string | undefined {
  const fault = steps
    .flatMap(({ action }) => (action.do === 'disk' ? action.fault : []))
    .find((each) => each === 'lies' || each.startsWith('bit-rot'))
  return fault && `the disk fault "${fault}" is not simulated with segments`
}

/** Reports values that are valid on their own, but contradict each other. */
export function findContradictions(
  scenario: Scenario,
  steps: readonly LocatedStep[],
  file: YamlMappingReader,
  report: Report
): void {
  const { groups, nodes, clients, durationUs } = scenario
  const at = (key: string): Parameters<Report>[0] => file.entry(key)?.keyAt ?? file.located.at
  if (
    groups === undefined &&
    scenario.replicas === 0 &&
    nodes - scenario.joiners.length > PARTITION_REPLICA_COUNT_MAX
  ) {
    report(
      at('nodes'),
      `at most ${PARTITION_REPLICA_COUNT_MAX} nodes may hold one partition, so ${nodes} nodes need groups or replicas`
    )
  }
  for (const group of groups ?? []) {
    const twice = group.find((name, index) => group.indexOf(name) < index)
    if (twice !== undefined) report(at('groups'), `a group names ${twice} twice`)
  }
  if (
    scenario.alike !== undefined &&
    (scenario.replicas === 0 || scenario.alike.expected > nodes - scenario.joiners.length)
  )
    report(at('alike'), 'nodes that start alike need replicas, and there must be as many of them as they expect')
  if (scenario.auto && (scenario.partitions > 1 || nodes - scenario.joiners.length > scenario.replicas))
    report(at('auto'), 'auto needs one partition, and at least as many replicas as nodes that are not joiners')
  reportLate(scenario, (message) => {
    report(at('late'), message)
  })
  reportJoiners(scenario, (message) => {
    report(at('joiners'), message)
  })
  for (const error of validateTuning(scenario.tuning)) report(at('tuning'), `tuning: ${error}`)
  if (clients !== undefined && clients.sets + clients.deletes + clients.gets === 0)
    report(at('clients'), 'clients have no operations: give sets, deletes or gets a weight above 0')
  if ((clients ?? scenario.probesEveryUs) !== undefined && scenario.store?.workloads.includes('clears') === true)
    report(at('store'), 'the workload "clears" would delete the keys of the other clients')
  const unsupported = scenario.segments && validateForSegments(scenario)
  if (unsupported !== undefined) report(at('segments'), unsupported)
  const images = new Set(steps.map(({ step: { action } }) => (action.do === 'image' ? action.as : undefined)))
  for (const {
    step: { when, action },
    at: stepAt
  } of steps) {
    const fromUs = when.kind === 'at' ? when.atUs : when.fromUs
    if (fromUs > durationUs)
      report(
        stepAt,
        `this step begins at ${writeDuration(fromUs)} at the earliest, after the end of the scenario (duration ${writeDuration(durationUs)})`
      )
    if ((action.do === 'restore' || action.do === 'copy') && action.from !== undefined && !images.has(action.from))
      report(stepAt, `no step takes an image named ${quote(action.from)}`)
    if ((action.do === 'list-append' || action.do === 'recover') && scenario.store !== undefined)
      report(stepAt, `the model of the store does not know ${action.do}: remove this step, or "store"`)
    if (action.do === 'damage' && scenario.segments === undefined)
      report(stepAt, 'damage needs the real log: add "segments: {}"')
    if (action.do === 'disk' && (action.fault === 'slow') !== (action.factor !== undefined)) {
      report(
        stepAt,
        action.fault === 'slow'
          ? 'disk.factor is missing: how many times slower'
          : `disk.factor applies only to the fault "slow", not to "${action.fault}"`
      )
    }
  }
}
