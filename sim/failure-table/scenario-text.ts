import { defaultTuning } from '../../src/ports/index.ts'
import type { NodeTuning } from '../../src/ports/index.ts'
import { tuningFields, writeDuration, writeText } from '../scenario/index.ts'
import type { Layout } from './layout.ts'

/** The probes' interval. Outages that begin with a step are exact whatever it is; others may be missed by so much. */
export const PROBES_EVERY_MS = 250

/** The simulator's name for a node of the layout. */
export const simulatedName = ({ nodes }: Layout, name: string): string =>
  `node${nodes.findIndex((node) => node.name === name) + 1}`

/** A scenario file for a layout. The table runs this very text, so a saved row gives the same figures. */
export function writeFailure(
  layout: Layout,
  about: string,
  steps: ReadonlyArray<readonly [atUs: number, action: string]>,
  durationUs: number
): string {
  const { nodes, partitions, groups, replicas, tuning = defaultTuning, rttUs } = layout
  const simulated = (name: string): string => simulatedName(layout, name)
  const renamed = nodes.flatMap(({ name }) => (name === simulated(name) ? [] : `${name} is ${simulated(name)}`))
  const zones = nodes.flatMap(({ name, zone, machine, preferredZone: prefers }) => {
    const given = Object.entries({ zone, machine, prefers }).flatMap(([key, value]) =>
      value === undefined ? [] : `${key}: ${writeText(value)}`
    )
    return given.length === 0 ? [] : `  ${simulated(name)}: {${given.join(', ')}}`
  })
  const tuned = (Object.keys(tuningFields) as Array<keyof NodeTuning>)
    .filter((name) => tuning[name] !== defaultTuning[name])
    .map((name) => `${tuningFields[name].key}: ${tuningFields[name].kind.write(tuning[name])}`)
  return [
    `about: ${JSON.stringify(`${layout.source}: ${about}.${renamed.length === 0 ? '' : ` Here ${renamed.join(', ')}.`}`)}`,
    `nodes: ${nodes.length}`,
    `partitions: ${partitions}`,
    groups === undefined
      ? `replicas: ${replicas}`
      : `groups: [${groups.map((group) => `[${group.map(simulated).join(', ')}]`).join(', ')}]`,
    ...(zones.length === 0 ? [] : ['zones:', ...zones]),
    ...(rttUs === undefined ? [] : [`rtt: ${writeDuration(rttUs)}`]),
    ...(tuned.length === 0 ? [] : [`tuning: {${tuned.join(', ')}}`]),
    `probes: ${PROBES_EVERY_MS}ms`,
    'steps:',
    ...steps.flatMap(([atUs, action]) => [`  - at: ${writeDuration(atUs)}`, `    ${action}`]),
    `duration: ${writeDuration(durationUs)}`,
    ''
  ].join('\n')
}
