import { endpointText, isSupportedNodeJs, messageOf, NODE_JS_MIN } from '../../base/index.ts'
import { dialableIp, parseConfig } from '../../config/index.ts'
import type { NamedEndpoint } from '../doctor/clock.ts'
import { findResponsiveNode, ONE_NODE_FLAGS, readNodes, readUrls } from '../requests/addresses.ts'
import { AccessDeniedError, NodeClient, plainIfLocal } from '../requests/node-client.ts'
import { PLUGIN_EXIT } from './check.ts'
import { diagnoseClock } from '../doctor/clock.ts'
import { diagnoseConfiguration, invalid, diagnoseSecretFiles } from '../doctor/configuration.ts'
import { createDiagnosisFactories, renderReport } from '../doctor/diagnosis.ts'
import type { Diagnosis } from '../doctor/diagnosis.ts'
import { diagnoseDisk, examineInTime } from '../doctor/disk.ts'
import { diagnoseLan } from '../doctor/lan.ts'
import type { Machine } from '../doctor/machine.ts'
import { DIALS_MAX, diagnosePorts, diagnoseReachability } from '../doctor/network.ts'
import { contact, diagnoseRunningNode } from '../doctor/running-node.ts'
import type { Contact } from '../doctor/running-node.ts'
import { finish } from '../output/closed-output.ts'
import type { Outcome } from '../output/closed-output.ts'
import type { ArgumentReader } from '../parsing/argument-reader.ts'
import { defineCommand } from '../parsing/command.ts'
import { JSON_FLAG } from '../parsing/flag.ts'
import { readOptions, START_FLAGS } from '../start/options.ts'
import type { Options } from '../start/options.ts'
import { resolveStart } from '../start/resolve-start.ts'
import type { StartSettings } from '../start/resolve-start.ts'

/**
 * The target of the checks: a running node, perhaps with its data directory, or the options with which a node is
 * started. `isUnnamed`: no flag or file describes a node, so any node that runs at the default port is meant.
 */
type Target =
  | { readonly urls: readonly string[]; readonly directory: string | undefined }
  | { readonly options: Options; readonly isUnnamed: boolean }

export const doctorCommand = defineCommand({
  usage: 'doctor [HOST:PORT | flags]',
  summary: 'examines a node and its machine, and says what to do',
  details: `  gokeydb doctor
      the node that runs on this machine at the default port, or else the one that would start there
  gokeydb doctor -config=config.yaml -node=node1
      with the flags that start a node: before it starts, or while it runs
  gokeydb doctor 10.0.0.1:8080
      a running node; on its machine, add --data to have its disk examined

It looks at configuration, ports, disk, clock, reachability and versions. It changes nothing, and
never opens the database.
Exit codes: 0 ok, 1 warning, 2 critical, 3 bad usage.`,
  flags: {
    url: { ...ONE_NODE_FLAGS.url, help: 'the HTTP address of a running node, instead of the argument' },
    ...START_FLAGS,
    json: JSON_FLAG
  },
  usageExitCode: PLUGIN_EXIT.unknown,
  parse: (args) => ({ target: readTarget(args), json: args.has('json') }),
  run: async (line, { machine, getCredentials }) => finish(await runDoctor(line, await machine(getCredentials)))
})

/** Reads what the doctor is to check. Flags that describe a node take precedence over `GOKEYDB_URL`. */
function readTarget(args: ArgumentReader): Target {
  const startFlags = args.flagNames.filter((name) => name in START_FLAGS && name !== 'data')
  const isNamed = args.words.length > 0 || args.has('url')
  if (!isNamed && (startFlags.length > 0 || readUrls(args).length === 0)) {
    const options = readOptions(args)
    return { options, isUnnamed: startFlags.length === 0 && !args.has('data') && options.config === undefined }
  }
  for (const name of startFlags)
    args.reject(`--${name}`, 'describes a node that is to start; give either such flags or an address')
  return { urls: readNodes(args), directory: args.texts('data')[0] ?? args.variable('GOKEYDB_DATA') }
}

/** `gokeydb doctor`. It changes nothing, and every check has a timeout. */
export async function runDoctor(
  { target, json }: { readonly target: Target; readonly json: boolean },
  machine: Machine
): Promise<Outcome> {
  const found =
    'options' in target
      ? await diagnoseOptions(target.options, target.isUnnamed, machine)
      : await diagnoseAddress(target.urls, target.directory, machine)
  // Removes duplicates: the node and the doctor may both report an expiring certificate.
  const certificate = found.find(({ code }) => code === 'certificate')
  const distinct = found.filter((each) => each.code !== 'certificate' || each === certificate)
  return renderReport([runtimeDiagnosis(machine), ...distinct], json)
}

function runtimeDiagnosis({ version, runtimeVersion }: Machine): Diagnosis {
  const { ok, critical } = createDiagnosisFactories('versions')
  const what = `This is GoKeyDB ${version} on Node.js ${runtimeVersion}`
  return isSupportedNodeJs(runtimeVersion)
    ? ok('runtime', `${what}.`)
    : critical('runtime_old', `${what}, which is too old.`, `Install Node.js ${NODE_JS_MIN} or newer.`)
}

async function diagnoseAddress(
  urls: readonly string[],
  directory: string | undefined,
  machine: Machine
): Promise<Diagnosis[]> {
  const advice = "Run this on the node's machine, with --data and its directory."
  const disk =
    directory === undefined
      ? [createDiagnosisFactories('disk').skipped('directory', 'Permissions and fsync were not looked at.', advice)]
      : [...diagnoseDisk(directory, await examineInTime(directory, machine))]
  try {
    const url = await findResponsiveNode(urls)
    const reached = await contact(new NodeClient(url, 'doctor', [], await machine.getCredentials(true)), machine)
    return [...(await diagnoseRunningNode(reached, machine)), ...disk]
  } catch (error) {
    const next = 'If the node does not start, run "gokeydb doctor" on its machine with the flags that start it.'
    return [notQueried(error, next), ...disk]
  }
}

function notQueried(error: unknown, next: string): Diagnosis {
  const { critical } = createDiagnosisFactories('ports')
  if (!(error instanceof AccessDeniedError)) return critical('no_response', messageOf(error), next)
  return critical('access_denied', error.message, "Set GOKEYDB_TOKEN, or run this as the node's user with its --data.")
}

async function diagnoseOptions(options: Options, isUnnamed: boolean, machine: Machine): Promise<Diagnosis[]> {
  const resolved = resolveStart(options, machine.readFile)
  if (!resolved.ok) return resolved.errors.map(invalid)
  const { settings, secretFiles } = resolved
  const facts = await examineInTime(settings.dataDirectory, machine)
  const own = [
    ...diagnoseConfiguration(settings, options.config, machine),
    ...diagnoseSecretFiles(secretFiles, machine),
    ...(await Array.fromAsync(diagnoseLan(settings, machine))),
    ...diagnoseDisk(settings.dataDirectory, facts)
  ]
  const holder = facts !== undefined && 'holder' in facts ? facts.holder : undefined
  // Finds out whether the node runs by probing its port. The PID stored in the data directory is not trusted, because
  // it may come from another PID namespace.
  const reached =
    isUnnamed || (facts !== undefined && 'exists' in facts && facts.exists)
      ? await contactOwn(settings, machine).catch((error: unknown) => new Error('no contact', { cause: error }))
      : undefined
  if (reached !== undefined && !(reached instanceof Error) && (await isOwn(reached, settings, machine)))
    return [...own, ...(await diagnoseRunningNode(reached, machine))]
  // A node responded, but it does not use this data directory (for example, `gokeydb local` started it). If the user
  // named no node (`isUnnamed`), diagnose the responding node by its address, without disk checks.
  if (isUnnamed && reached !== undefined && (!(reached instanceof Error) || reached.cause instanceof AccessDeniedError))
    return diagnoseAddress([ownUrl(settings)], undefined, machine)
  const [ports, reach, clock] = await Promise.all([
    Array.fromAsync(diagnosePorts(settings)),
    Array.fromAsync(diagnoseReachability(settings, machine)),
    diagnoseClock(otherNodes(options, settings, machine), machine)
  ])
  if (holder === undefined) return [...own, ...ports, ...reach, clock]
  const { critical, warning } = createDiagnosisFactories('disk')
  if (ports.some(({ code }) => code === 'port_in_use') && reached instanceof Error) {
    const next = `Process ${holder} has the data directory. Look at its log: it may be starting, or frozen.`
    return [...own, notQueried(reached.cause, next), clock]
  }
  // If no node responded, this finding is only a warning: after a crash and a reboot, the process id that is stored in
  // the data directory may belong to an unrelated process.
  const inUse = (reached instanceof Error ? warning : critical)(
    'directory_in_use',
    `Process ${holder} seems to use ${settings.dataDirectory}, but does not respond at this node's port.`,
    'If it is a node, give its address: gokeydb doctor HOST:PORT'
  )
  return [...own, inUse, ...ports, ...reach, clock]
}

const ownUrl = ({ httpHost, httpPort, tls }: StartSettings): string =>
  plainIfLocal(
    `${tls === undefined ? 'http' : 'https'}://${endpointText({ host: dialableIp(httpHost), port: httpPort })}`
  )

/** Contacts the node that the settings describe. Its `--data` is where it stores, and not the command's credential. */
const contactOwn = async (settings: StartSettings, machine: Machine): Promise<Contact> =>
  contact(new NodeClient(ownUrl(settings), 'doctor', [], await machine.getCredentials(false)), machine)

/** Whether the responding node is the one with this data directory, and not another that has taken its port. */
const isOwn = async ({ status }: Contact, { dataDirectory }: StartSettings, machine: Machine): Promise<boolean> =>
  status.peer === (await machine.peerOf(dataDirectory))

/** The HTTP ports of the other nodes of the configuration file. */
function otherNodes(
  { config: file, environment }: Options,
  { name }: StartSettings,
  machine: Machine
): NamedEndpoint[] {
  const parsed = file === undefined ? undefined : parseConfig(machine.readFile(file), file, environment)
  const nodes = parsed?.ok === true ? parsed.config.nodes : []
  return nodes
    .filter((node) => node.name !== name && node.httpPort !== 0)
    .slice(0, DIALS_MAX)
    .map((node) => ({ name: node.name, host: node.host, port: node.httpPort }))
}
