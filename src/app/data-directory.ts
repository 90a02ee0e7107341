import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { toNodeName } from '../base/index.ts'
import type { Logger, NodeName } from '../base/index.ts'
import { memberByPeer } from '../core/cluster-map/index.ts'
import { allLogsRange, recordRanges } from '../core/disk-format/index.ts'
import { START_AS_NEW_NODE, DiskError } from '../ports/index.ts'
import { beginBoot, claimDisk } from '../node/index.ts'
import type { BootState } from '../node/index.ts'
import type { Disk, DiskEntry, DiskOperation, MemoryBudgets, NodeTuning } from '../ports/index.ts'
import { randomMark } from '../runtime/index.ts'
import { corruptDatabaseError, openNodeDisk } from '../disk/level/index.ts'
import type { NodeDisk } from '../disk/level/index.ts'
import { IDENTITY_FILE, loadOrCreateIdentity } from '../net/transport/index.ts'
import type { Identity } from '../net/transport/index.ts'

/** How long startup waits for free disk space before it fails, in ms. */
const SPACE_WAIT_MS_MAX = 30_000

export interface DataDirectory<Opened extends Disk = NodeDisk> {
  readonly disk: Opened
  readonly identity: Identity
  readonly name: NodeName
  /** The node's state as loaded from the disk at startup. */
  readonly boot: ReturnType<typeof claimDisk>['boot']
  /**
   * The `cluster` section of the configuration file, as stored before this start. If the node belongs to a cluster,
   * this is the configuration that the cluster last adopted. Undefined on the node's first start.
   */
  readonly configurationBefore: string | undefined
}

/** The start options that the data directory stores. */
export interface DirectoryClaim {
  /**
   * The node's name. If undefined, the node keeps its stored name, or gets one derived from its identity on the first
   * start.
   */
  readonly name: NodeName | undefined
  /**
   * Returns the configuration to store. If the node already belongs to a cluster, the result is ignored, and the stored
   * configuration is kept.
   * @param before the stored configuration, or undefined on the first start
   */
  configuration(before: string | undefined): string
  /** Whether the node was started with `--leave`. */
  readonly leavesOnStop?: boolean
  readonly tuning: NodeTuning
  /** How the node's memory limit is divided among its components. Undefined if the node has no memory limit. */
  readonly budgets?: MemoryBudgets | undefined
}

/**
 * Opens a node's data directory, or creates it, and records there that a new process of the node has started. A first
 * start has three durable steps: the identity (the node's private key) is written to a temporary file, the database
 * gets its first record, and the temporary file is renamed to `identity.key`. If a start is interrupted, the next start
 * continues with the missing step. Because the rename comes last, an `identity.key` next to an empty database means
 * that the data were lost. Such a directory is rejected.
 * @throws {DiskError | TransportError} with a message for the operator; nothing is left open
 */
export async function openDataDirectory(directory: string, claim: DirectoryClaim, log: Logger): Promise<DataDirectory> {
  const lost = (what: string): DiskError => new DiskError('lost', `${directory} holds ${what}. ${START_AS_NEW_NODE}`)
  const disk = await openNodeDisk(directory, { budgets: claim.budgets, log })
  try {
    const loaded = await readBoot(disk, directory)
    const identity = await loadOrCreateIdentity(join(directory, IDENTITY_FILE), log)
    if (!identity.created && loaded.node === undefined)
      throw lost("this node's identity but no data: the disk was lost, and this node must not return as itself")
    if (loaded.node !== undefined && identity.created && loaded.node.peer !== identity.peer)
      throw lost("a node's data, but its identity.key is missing: restore that file from a backup")
    const name = nameOf(claim, loaded, identity)
    const configurationBefore = loaded.node?.configuration
    const { boot, operations } = claimDisk(
      loaded,
      {
        peer: identity.peer,
        name,
        configuration: claim.configuration(configurationBefore),
        leavesOnStop: claim.leavesOnStop === true
      },
      randomMark(),
      claim.tuning
    )
    await makeFirstWrite(disk, operations, directory, log)
    await identity.makePermanent()
    await disk.startupChecker.keep(join(directory, IDENTITY_FILE))
    // Starts the background search for values that are missing from the disk. Startup waits only until the search ends
    // or finds the first one, because finding all takes longer the more data there is.
    await new Promise<void>((resolve) => {
      disk.findLostValues(resolve)
    })
    return { disk, identity, name, boot, configurationBefore }
  } catch (error) {
    await disk.close()
    throw error
  }
}

/**
 * Checks that a node that starts without replicas was not given the data directory of a member with replicas. It would
 * not use the directory, and the cluster would keep waiting for that member.
 * @throws {Error} with a message for the operator
 */
export async function checkNoStoredReplicas(directory: string, log: Logger): Promise<void> {
  if (!existsSync(join(directory, IDENTITY_FILE))) return
  const disk = await openNodeDisk(directory, { log })
  try {
    const { node, map } = await readBoot(disk, directory)
    if (node === undefined || map === undefined || memberByPeer(map, node.peer) === undefined) return
    throw new Error(
      `${directory} holds the replicas of member ${node.name}, so this node cannot be one without replicas: start it as before, and run "gokeydb leave" first; or give it another directory`
    )
  } finally {
    await disk.close()
  }
}

export const nameOf = (claim: DirectoryClaim, { node }: BootState, { peer }: Identity): NodeName =>
  claim.name ?? node?.name ?? toNodeName(`node-${peer.slice(-8)}`)

/**
 * Reads the records that the node needs in order to start: all except clients' keys and values. Those are not checked
 * here, because a node can start with damaged values: the partition's Raft leader can resend them.
 */
async function readBoot(disk: NodeDisk, directory: string): Promise<BootState> {
  const reject = (error: unknown): never => {
    throw error instanceof DiskError && error.code === 'corrupt' ? corruptDatabaseError(directory, error) : error
  }
  const records: DiskEntry[][] = []
  for (const range of recordRanges()) records.push(await disk.scan(range).catch(reject))
  const loader = beginBoot(records.flat())
  try {
    for await (const chunk of disk.scanChunks(allLogsRange())) loader.addLogs(chunk)
  } catch (error) {
    reject(error)
  }
  return loader.finish()
}

/**
 * Makes the first write of this process. LevelDB starts to compact as soon as it is open. If the compaction fails
 * because the disk is nearly full, LevelDB accepts no writes until it is reopened. So this write waits until there is
 * free space and LevelDB has been reopened.
 */
async function makeFirstWrite(
  disk: NodeDisk,
  operations: readonly DiskOperation[],
  directory: string,
  log: Logger
): Promise<void> {
  disk.reopenWhenFull((isAway) => {
    if (isAway) log.warn('there was no disk space for a write: the database is being reopened', { directory })
  })
  using _giveUp = setTimeout(() => disk.stopWaitingForSpace(), SPACE_WAIT_MS_MAX)
  await writeDurably(disk, operations)
}

export function writeDurably(disk: Disk, operations: readonly DiskOperation[]): Promise<void> {
  return new Promise((resolve, reject) => {
    disk.write(operations, (error) => {
      if (error === undefined) resolve()
      else reject(error)
    })
  })
}
