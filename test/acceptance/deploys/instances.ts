import { strict as assert } from 'node:assert'
import { SETTINGS } from '../../../src/config/index.js'
import { connect } from '../../../src/index.js'
import { sendHttp, eventually, NodeProcess, temporaryDirectory } from '../../process/processes.js'
import { ApplicationProcess } from '../embedded/applications.js'
import { IncrementWorkload } from '../embedded/increment-workload.js'
import type { CallEvent } from '../embedded/increment-workload.js'
import { workOnJobs } from '../embedded/job-worker.js'

export const INSTANCE_COUNT = 3
/**
 * The pause between two increments of a counter by one instance, in ms. It keeps the log of calls small in a long run.
 */
const PAUSE_MS = 200
/**
 * How long an instance may take to become ready. Enough for a busy machine, but less than the five minutes after which
 * replicas are rebuilt anyway.
 */
const READY_MS_MAX = 240_000

export type StopMode = 'graceful' | 'kill' | 'leave'

export interface InstanceOptions {
  readonly port: number
  readonly p2pPort: number
  readonly join: readonly string[]
  readonly stopMode: StopMode
  /** Absent for the default. */
  readonly partitions?: number
}

/**
 * One instance of the application: a process that started with an empty disk and default settings. It is ready, runs
 * jobs, and increments counters.
 */
export interface Instance {
  readonly url: string
  notes(): readonly CallEvent[]
  stopCounting(): Promise<void>
  /** Stops the process according to `stopMode`, and resolves when it has exited. */
  stop(): Promise<void>
  kill(): Promise<void>
}

export async function startCommand({ port, p2pPort, join, stopMode, partitions }: InstanceOptions): Promise<Instance> {
  const node = new NodeProcess(
    [
      `--data=${temporaryDirectory()}`,
      `--port=${port}`,
      `--listen=/ip4/127.0.0.1/tcp/${p2pPort}`,
      `--expect=${INSTANCE_COUNT}`,
      ...join.map((address) => `--join=${address}`),
      ...(partitions === undefined ? [] : [`--partitions=${partitions}`]),
      ...(stopMode === 'leave' ? ['--leave'] : [])
    ],
    // Restores the default drain time, which the fixture would set to 0.
    { GOKEYDB_NETWORK_DRAIN: `${SETTINGS['network.drain'].default}ms` }
  )
  const { http: url } = await node.listening()
  const isCaughtUp = async (): Promise<boolean> => {
    const { status, body } = await sendHttp(url, 'GET', '/readyz?caught-up')
    assert.equal(status, 200, `${body}\n${node.err.slice(-3000)}`)
    return true
  }
  await eventually(`${url} has caught up`, isCaughtUp, READY_MS_MAX, 100)
  const db = await connect(url)
  workOnJobs(db)
  const notes: CallEvent[] = []
  const counting = new IncrementWorkload(db, (note) => notes.push(note), PAUSE_MS)
  const kill = async (): Promise<void> => {
    await Promise.all([node.kill(), counting.stop()])
    await db.close()
  }
  return {
    url,
    notes: () => notes,
    stopCounting: () => counting.stop(),
    kill,
    async stop() {
      if (stopMode !== 'kill') {
        node.signal('SIGTERM')
        assert.equal((await node.exited).code, 0, node.err.slice(-2000))
      }
      await kill()
    }
  }
}

export async function startApplication({ stopMode, ...options }: InstanceOptions): Promise<Instance> {
  const leaveOnClose = stopMode === 'leave'
  const application = new ApplicationProcess({
    ...options,
    path: temporaryDirectory(),
    expect: INSTANCE_COUNT,
    leaveOnClose
  })
  await application.start()
  await application.send('work')
  await application.send({ countWithPauseMs: PAUSE_MS })
  return {
    url: application.url,
    notes: () => application.notes,
    stopCounting: () => application.send('rest'),
    kill: () => application.kill(),
    stop: () => application.kill(stopMode === 'kill' ? 'SIGKILL' : 'SIGTERM')
  }
}
