import type { Clock, Timer } from './clock.ts'
import type { ClusterClient } from './cluster-client.ts'
import { HistoryVerifier } from './history-verifier.ts'
import type { Write } from './history-verifier.ts'
import type { CheckReport, LabNodeState } from '../../ports/index.ts'

/** The interval at which the workload starts one write and one read: 40 of each per second. */
const TICK_MS = 25
/**
 * The time to live of the keys that the consistency check writes, in ms, so that keys which it fails to delete do not
 * stay.
 */
export const TTL_MS = 600_000
/** A key that is this old is no longer verified, because it may expire before a read is served. */
const VERIFIABLE_MS_MAX = TTL_MS - 60_000
/**
 * A write is read back for verification once it is this old, and its node has had no fault for as long. The wait is
 * needed to catch a rejected write that takes effect after all when the node is back.
 */
export const SETTLE_MS = 5000
const AUDIT_EVERY_MS = 500
/** The maximum number of keys that are read back at once: the limit of a batch request. */
const AUDIT_KEYS_MAX = 128
/**
 * The maximum number of failed writes that are retried at the same time, to measure an outage. Retrying the oldest ones
 * is enough to measure its length.
 */
const RETRYING_MAX = 8
const RETRY_AFTER_MS = 100
/** How long the consistency check keeps trying to read back its last writes when it is stopped. */
export const FINISH_MS_MAX = 10_000

export interface CheckWorld extends Clock {
  readonly client: ClusterClient
  readonly nodes: () => ReadonlyArray<{ readonly name: string; readonly state: LabNodeState }>
  /**
   * Called after an attempt at a write that began at `sinceMs`, acknowledged or not, to measure how long writes stall.
   */
  readonly onWaited: (sinceMs: number) => void
}

interface Entry extends Write {
  readonly sentAtMs: number
  /** Whether the key is being deleted, so that a read of it proves nothing any more. */
  isRetired: boolean
}

/**
 * The consistency check's workload: sends writes and reads through all nodes, including frozen and isolated ones.
 * `HistoryVerifier` verifies the responses (`DESIGN.md`, "The check").
 */
export class ConsistencyCheckWorkload {
  readonly #world: CheckWorld
  readonly #prefix: string
  readonly #verifier = new HistoryVerifier()
  /**
   * The writes that have not been read back for verification yet. `VERIFIABLE_MS_MAX` limits their age, and so their
   * number to about 50,000.
   */
  readonly #unaudited = new Set<Entry>()
  /** By node: when it was last seen in another state than `running`. */
  readonly #faultyAtMs = new Map<string, number>()
  #latest: Entry | undefined
  #state: CheckReport['state'] = 'running'
  #timer: Timer | undefined
  #tickCount = 0
  #turn = 0
  #writingCount = 0
  #retryingCount = 0
  #finishByMs = Infinity

  /** Starts the workload. @param prefix prepended to every key; must be unused so far, and contain no braces */
  constructor(world: CheckWorld, prefix: string) {
    this.#world = world
    this.#prefix = prefix
    this.#tick()
    void this.#audit()
  }

  report(): CheckReport {
    return { state: this.#state, prefix: this.#prefix, ...this.#verifier.counts() }
  }

  /**
   * Ends the workload gracefully: stops writing, verifies the most recent writes by reading them back, and deletes
   * their keys.
   */
  finish(): void {
    if (this.#state !== 'running') return
    this.#state = 'finishing'
    this.#timer?.cancel()
    this.#finishByMs = this.#world.nowMs() + FINISH_MS_MAX
  }

  /** Stops the workload at once, without deleting its keys. They expire by themselves. */
  abort(): void {
    this.#endVerification('stopped')
    this.#world.client.close()
  }

  #endVerification(state: 'cleaning' | 'stopped'): void {
    this.#state = state
    this.#timer?.cancel()
    for (const entry of this.#unaudited) this.#verifier.recordUnverified(entry)
    this.#unaudited.clear()
  }

  #tick(): void {
    this.#timer = this.#world.after(TICK_MS, () => {
      this.#tick()
    })
    const count = ++this.#tickCount
    const nodes = this.#world.nodes()
    for (const { name, state } of nodes) if (state !== 'running') this.#faultyAtMs.set(name, this.#world.nowMs())
    const listening = nodes.filter(({ state }) => state === 'running' || state === 'frozen' || state === 'cut')
    const targets = listening.length > 0 ? listening : nodes
    // Picks the writer and the reader node. Their offset changes each round, so that every node reads every node's
    // writes.
    const writer = targets[count % targets.length]
    const reader = targets[(count + Math.floor(count / targets.length)) % targets.length]
    if (writer !== undefined) void this.#writeUntilAcknowledged(writer.name, `${this.#prefix}{${count}}`)
    if (reader !== undefined) void this.#readLatest(reader.name)
  }

  /**
   * Retries a write as a client would, to measure an outage. Each attempt writes a different key. All these keys have
   * the hash tag of `tagged`, so they belong to the same partition. The retries outlast `finish`, so that an outage is
   * measured to its end.
   */
  async #writeUntilAcknowledged(node: string, tagged: string): Promise<void> {
    const sinceMs = this.#world.nowMs()
    const wasSound = this.#healthyNodes().includes(node)
    let isDone = await this.#write(node, tagged)
    if (!wasSound || !this.#healthyNodes().includes(node)) return
    this.#world.onWaited(sinceMs)
    if (this.#retryingCount >= RETRYING_MAX) return
    this.#retryingCount++
    for (let attempt = 2; !isDone; attempt++) {
      await this.#sleep(RETRY_AFTER_MS)
      if (this.#state === 'stopped') break
      isDone = await this.#write(this.#nextHealthyNode(), `${tagged}.${attempt}`)
      this.#world.onWaited(sinceMs)
    }
    this.#retryingCount--
  }

  /** @returns whether the write was acknowledged */
  async #write(node: string, key: string): Promise<boolean> {
    const sentAtMs = this.#world.nowMs()
    const value = `written by the fault lab through ${node}`
    this.#writingCount++
    const outcome = await this.#world.client.set(node, { key, value, ttlMs: TTL_MS })
    this.#writingCount--
    if (this.#state === 'cleaning' || this.#state === 'stopped') return outcome === 'acknowledged'
    const entry = { key, value, node, outcome, sentAtMs, isRetired: false }
    this.#verifier.recordWrite(entry)
    this.#unaudited.add(entry)
    if (outcome === 'acknowledged') this.#latest = entry
    return outcome === 'acknowledged'
  }

  async #readLatest(node: string): Promise<void> {
    const entry = this.#latest
    if (entry === undefined || entry.isRetired) return
    const found = await this.#world.client.get(node, entry.key)
    if (found !== undefined && !entry.isRetired && !this.#mayHaveExpired(entry))
      this.#verifier.read(entry, node, found.value)
  }

  async #audit(): Promise<void> {
    while (this.#state !== 'stopped') {
      const due = this.#takeDue()
      const verifiedCount = due.length === 0 ? 0 : await this.#readAgain(due)
      const isDrained = this.#writingCount === 0 && this.#unaudited.size === 0
      if (this.#state === 'finishing' && (isDrained || this.#world.nowMs() >= this.#finishByMs)) return this.#cleanUp()
      if (verifiedCount < AUDIT_KEYS_MAX / 2)
        await this.#sleep(this.#state === 'running' ? AUDIT_EVERY_MS : RETRY_AFTER_MS)
    }
  }

  /**
   * Deletes the leftover keys as soon as the cluster can, or gives up when they expire. A key is left over if it was
   * not read back, its deletion failed, or a write with an unknown outcome took effect only afterwards.
   */
  async #cleanUp(): Promise<void> {
    this.#endVerification('cleaning')
    while (this.#state === 'cleaning' && this.#world.nowMs() < this.#finishByMs + TTL_MS) {
      const isIdle = this.#writingCount + this.#retryingCount === 0
      if (isIdle && (await this.#world.client.deletePrefix(this.#nextHealthyNode(), this.#prefix))) break
      await this.#sleep(AUDIT_EVERY_MS)
    }
    this.abort()
  }

  /**
   * Returns the writes that are due to be read back. They move to the end of the queue, so that a partition without a
   * quorum does not hold up the writes to other partitions.
   */
  #takeDue(): Entry[] {
    const nowMs = this.#world.nowMs()
    const due: Entry[] = []
    for (const entry of this.#unaudited) {
      const isSettled = nowMs - Math.max(entry.sentAtMs, this.#faultyAtMs.get(entry.node) ?? -Infinity) >= SETTLE_MS
      if (this.#mayHaveExpired(entry)) {
        this.#unaudited.delete(entry)
        this.#verifier.recordUnverified(entry)
      } else if (
        due.length < AUDIT_KEYS_MAX &&
        (isSettled || this.#state === 'finishing' || nowMs - entry.sentAtMs > TTL_MS / 2)
      ) {
        due.push(entry)
      }
    }
    for (const entry of due) {
      this.#unaudited.delete(entry)
      this.#unaudited.add(entry)
    }
    return due
  }

  /**
   * Reads the keys of earlier writes again. Each key whose read succeeds is checked against the write, and then
   * deleted.
   * @returns the number of keys that were checked
   */
  async #readAgain(entries: readonly Entry[]): Promise<number> {
    const node = this.#nextHealthyNode()
    const responses = await this.#world.client.getMany(
      node,
      entries.map(({ key }) => key)
    )
    const present: string[] = []
    let verifiedCount = 0
    for (const [index, entry] of entries.entries()) {
      const found = responses[index]
      if (found === undefined || this.#mayHaveExpired(entry) || !this.#unaudited.delete(entry)) continue
      verifiedCount++
      entry.isRetired = true
      this.#verifier.recordAudit(entry, found.value)
      if (found.value !== undefined) present.push(entry.key)
    }
    if (present.length > 0) await this.#world.client.deleteMany(node, present)
    return verifiedCount
  }

  #mayHaveExpired({ sentAtMs }: Entry): boolean {
    return this.#world.nowMs() - sentAtMs > VERIFIABLE_MS_MAX
  }

  /**
   * The nodes that have been fault-free for `SETTLE_MS`, since a recovered node may need seconds to reconnect. If there
   * are no such nodes, returns the running nodes. If none is running, returns all nodes.
   */
  #healthyNodes(): string[] {
    const nodes = this.#world.nodes()
    const running = nodes.filter(({ state }) => state === 'running')
    const settled = running.filter(
      ({ name }) => this.#world.nowMs() - (this.#faultyAtMs.get(name) ?? -Infinity) >= SETTLE_MS
    )
    return ([settled, running].find(({ length }) => length > 0) ?? nodes).map(({ name }) => name)
  }

  #nextHealthyNode(): string {
    const names = this.#healthyNodes()
    return names[this.#turn++ % names.length] ?? ''
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#world.after(ms, resolve)
    })
  }
}
