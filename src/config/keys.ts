import { assert } from '../base/index.ts'
import type { Tuning } from '../ports/index.ts'
import type { Located } from './document.ts'
import { readGroups } from './groups.ts'
import type { GroupsRead } from './groups.ts'
import { readHosts } from './hosts.ts'
import type { HostsRead } from './hosts.ts'
import type { Origin, Report } from './config-error.ts'
import { MappingReader } from './reader.ts'
import type { Field, KeyOverride } from './reader.ts'
import { SETTINGS } from './settings.ts'
import type { GivenSettings } from './settings.ts'
import { chooseTls } from './tls.ts'
import type { TlsPaths } from './tls.ts'
import { readTuning } from './tuning.ts'

/** Each key's value, validated on its own. Undefined if it was not given or is invalid. */
export interface ConfigKeys extends GivenSettings {
  /** Whether the configuration gives a partition count, even an invalid one. */
  readonly partitionsGiven: boolean
  readonly secret: Field<SecretSource> | undefined
  readonly fallback: Fallback<Field<SecretSource>> | undefined
  readonly tls: TlsPaths | undefined
  readonly groups: GroupsRead | undefined
  readonly hosts: HostsRead | undefined
  readonly tuning: Tuning
  /** False if something in `network` is invalid, so that the nodes' ports are unknown. */
  readonly networkComplete: boolean
  /**
   * Where the sections `cluster`, `cluster.master_slaves` and `network` are in the configuration file. Used as the
   * location of an error that no single key is to blame for.
   */
  readonly at: { readonly cluster: Origin; readonly groups: Origin; readonly network: Origin }
}

/** The secret itself, or the file that holds it, relative to the working directory. */
export type SecretSource =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'file'; readonly path: string }

/**
 * While the cluster's secret is being changed, some peers reject this node's secret. The fallback is what the node then
 * tries instead.
 */
export interface Fallback<Secret> {
  /** The secret to try with peers that reject the node's main secret. Undefined means connecting without a secret. */
  readonly secret: Secret | undefined
}

/**
 * Reads all keys of a configuration, and checks each value. Relations between keys are checked where the keys are used.
 */
export function readKeys(root: Located, overrides: readonly KeyOverride[], report: Report): ConfigKeys {
  const file = new MappingReader('', root, report, overrides)
  let networkComplete = true
  const networkReport: Report = (at, message) => {
    networkComplete = false
    report(at, message)
  }
  const cluster = file.section('cluster')
  const network = file.section('network', networkReport)
  const sections = new Map([
    ['cluster', cluster],
    ['storage', file.section('storage')],
    ['network', network],
    ['network.tls', network.section('tls', report)]
  ])
  const tuning = file.section('tuning')
  file.finish()

  const given = readSettings(sections)
  const groups = given['cluster.master_slaves']
  const hosts = given['network.hosts']
  return {
    ...given,
    partitionsGiven: cluster.located('nodes') !== undefined || overrides.some(({ key }) => key === 'cluster.nodes'),
    secret: chooseSecret(given, 'cluster.secret', report),
    fallback: chooseFallback(given, report),
    tls: chooseTls(given, network.located('tls') && network.keyAt('tls'), report),
    groups: groups === undefined ? undefined : readGroups(groups, report),
    hosts: hosts === undefined ? undefined : readHosts(hosts, networkReport),
    tuning: readTuning(tuning, report),
    networkComplete,
    at: { cluster: file.keyAt('cluster'), groups: cluster.keyAt('master_slaves'), network: file.keyAt('network') }
  }
}

/** Reads the configuration file's keys that are defined in `SETTINGS`, and reports all other keys as errors. */
function readSettings(sections: ReadonlyMap<string, MappingReader>): GivenSettings {
  const given = Object.entries(SETTINGS).map(([path, { read }]) => {
    const [name = '', key = ''] = path.split(/\.(?=\w+$)/)
    const section = sections.get(name)
    assert(section !== undefined, `"${name}" is a section`)
    return [path, read(section, key)]
  })
  for (const section of sections.values()) section.finish()
  // The cast is safe: each row's `read` returns the type that `GivenSettings` derives from it.
  return Object.fromEntries(given) as GivenSettings
}

/**
 * A secret is given inline (`key`) or as a path (`<key>_file`). It is an error if one source (config file, environment
 * or flags) gives both.
 */
function chooseSecret(
  given: GivenSettings,
  key: 'cluster.secret' | 'cluster.fallback_secret',
  report: Report
): Field<SecretSource> | undefined {
  const text = given[key]
  const file = given[`${key}_file`]
  if (text !== undefined && file !== undefined && text.rank === file.rank)
    report(file.at, (nameOf) => `${nameOf(key)} and ${nameOf(`${key}_file`)} are both given; keep one of them`)
  if (file !== undefined && (text === undefined || file.rank >= text.rank))
    return { ...file, value: { kind: 'file', path: file.value } }
  return text === undefined ? undefined : { ...text, value: { kind: 'text', text: text.value } }
}

function chooseFallback(given: GivenSettings, report: Report): Fallback<Field<SecretSource>> | undefined {
  const secret = chooseSecret(given, 'cluster.fallback_secret', report)
  const without = given['cluster.fallback_without_secret']
  if (without?.value !== true) return secret && { secret }
  const key = 'cluster.fallback_without_secret'
  if (secret !== undefined)
    report(without.at, (nameOf) => `${nameOf(key)} and a fallback secret are both given; keep one of them`)
  else if (given['cluster.secret'] === undefined && given['cluster.secret_file'] === undefined) {
    report(
      without.at,
      (nameOf) =>
        `${nameOf(key)} has no effect, because there is no ${nameOf('cluster.secret')}; remove it, or give the secret`
    )
  }
  return { secret: undefined }
}
