import type { Words } from '../../protocols/kv/index.js'
import type { Prng } from '../../src/base/index.js'
import { decodeReply, isError } from '../../src/core/redis/index.js'
import type { Reply } from '../../src/core/redis/index.js'
import type { RUN_GUARANTEES } from '../invariants/names.js'
import { EventCounters } from '../store/index.js'
import type { World } from '../world/world.js'
import { JobQueueModel } from './model.js'

const QUEUE = 'queue:{q}:'
const LEASE_MS = 400
const TIMEOUT_MS = 500
const PENDING_COUNT_MAX = 30
/** How long a healed cluster may take to run all jobs, in virtual ms. */
const SETTLE_MS = 120_000
/** The ways in which a run ends, in the proportions of this list. */
const ENDINGS = ['ack', 'ack', 'ack', 'ack', 'slow', 'throw', 'throw', 'crash', 'release', 'outage'] as const

/** A command that has taken effect, with what was read beside it. */
interface Step {
  readonly words: Words
  readonly timeMs: number
  readonly reply: Reply
  readonly counts: readonly number[]
  readonly next: string | null
  /** Whether the store has rejected an acknowledgement of the run that this command ends. */
  readonly wasRejected: boolean
}

/**
 * The scenario step `job-queue`: producers and workers send the commands of `db.queue`. Each program increments a
 * counter, which gives their order, and is retried under an idempotency key until its reply is known.
 */
export class JobQueueRun {
  readonly totals = new EventCounters()
  readonly #world: World
  readonly #random: Prng
  readonly #violate: (guarantee: keyof typeof RUN_GUARANTEES, text: string) => void
  /** The list of the completed jobs. With several partitions, it may be in another one than the queue. */
  readonly #effects: string
  /** By their position. A position is missing if the store has not kept that reply. */
  readonly #steps = new Map<number, Step>()
  /** How often each job's handler has thrown or crashed. */
  readonly #faults = new Map<string, number>()
  #idCount = 0
  #pendingCount = 0
  #isCalm = false

  constructor(world: World, random: Prng, violate: (guarantee: keyof typeof RUN_GUARANTEES, text: string) => void) {
    this.#world = world
    this.#random = random
    this.#violate = violate
    this.#effects = random.pick(['{q}done', '{a}done', '{b}done'])
  }

  /** Starts the clients. @returns a function that stops them */
  start(operationsPerSecond: number): () => void {
    const next = (): void => {
      if (this.#isCalm || operationsPerSecond === 0) return
      if (this.#pendingCount < PENDING_COUNT_MAX) {
        if (this.#random.chance(1, 2)) this.#produce()
        else this.#claim()
      }
      this.#world.events.after(this.#random.below(Math.ceil(2_000_000 / operationsPerSecond)), next)
    }
    next()
    return () => (this.#isCalm = true)
  }

  /** Runs the remaining jobs in the healed cluster, and checks the history. */
  async settle(): Promise<void> {
    const world = this.#world
    let isDrained = false
    this.#isCalm = true
    await world.until(() => this.#pendingCount === 0, SETTLE_MS)
    this.#send(['unschedule', 'tick'])
    for (const endUs = world.events.nowUs + 1000 * SETTLE_MS; !isDrained && world.events.nowUs < endUs;) {
      let waitMs = 0
      this.#claim((told) => (waitMs = told))
      await world.until(() => this.#pendingCount === 0, SETTLE_MS)
      isDrained = waitMs === -1
      await world.run(Math.max(1, waitMs))
    }
    let effects: Reply | undefined
    this.#retry([['lrange', this.#effects, '0', '-1']], (replies) => (effects = replies?.[0]))
    this.#retry([['queue.jobs', QUEUE, 'failed', '256']], (replies) => this.#checkFailed(replies?.[0]))
    await world.until(() => this.#pendingCount === 0, SETTLE_MS)
    this.#check(isDrained, effects as string[] | undefined)
  }

  #check(isDrained: boolean, effects: readonly string[] = []): void {
    const model = new JobQueueModel()
    if (new Set(effects).size < effects.length) this.#violate('job-once', `a job took effect twice: ${effects.join()}`)
    let position = 1
    for (; this.#steps.has(position); position++) {
      const { words, timeMs, reply, counts, next, wasRejected } = this.#steps.get(position)!
      const violation =
        (wasRejected && model.isHeld(words[3]!, words[1]!) ? 'a rejection although the job was held' : undefined) ??
        model.apply(words, timeMs, reply) ??
        model.inspect(counts, next)
      if (violation !== undefined)
        return this.#violate('job-model', `${words.join(' ')} at ${timeMs} gives ${violation}`)
      this.totals.add(`job queue: ${words[0]}`)
    }
    if (!isDrained) return this.#violate('liveness', 'a calm cluster does not run all jobs')
    if (position <= this.#steps.size) return this.totals.add('job queue: histories with a lost reply')
    if (effects.join() !== model.completed.join())
      this.#violate('job-once', `the effects are ${effects.join()} instead of ${model.completed.join()}`)
  }

  /** Unlike the model, this knows why each lease has expired. */
  #checkFailed(jobs: Reply = []): void {
    for (const [uid, , failures] of jobs as Array<[uid: string, data: string, failures: number]>) {
      const ownCount = this.#faults.get(uid) ?? 0
      if (ownCount < failures) this.#violate('job-attempts', `${uid} has failed after ${ownCount} faults of its own`)
      this.totals.add('job queue: failed jobs')
    }
  }

  #createId(): string {
    return String(this.#idCount++).padStart(5, '0')
  }

  #produce(): void {
    const random = this.#random
    const [id, kind] = [random.pick(['x', 'y']), random.below(10)]
    if (kind === 0) return this.#send([random.pick(['retry', 'retry', 'remove']), id])
    if (kind === 1) return this.#send(['schedule', 'tick', '700', '', 'run', '2', '10', 'tick'])
    const hasId = kind < 6
    const uids = Array.from({ length: hasId ? 1 : random.pick([1, 1, 3]) }, () => this.#createId())
    this.#send([
      'addwith',
      random.pick(['', 'g', 'h']),
      hasId ? id : '',
      random.pick(['keep', 'replace', 'debounce']),
      '',
      ...[random.pick([0, 0, 0, 200]), random.pick([1, 2, 3]), random.pick([0, 50])].map(String),
      ...uids.flatMap((uid) => [uid, uid])
    ])
  }

  #claim(onWait?: (waitMs: number) => void): void {
    const token = `t${this.#createId()}`
    this.#send(
      ['claim', token, String(LEASE_MS), this.#isCalm ? '50' : String(this.#random.between(1, 3))],
      (reply) => {
        if (reply === undefined || (!this.#isCalm && this.#random.chance(1, 10)))
          return this.#send(['release', token, '0'])
        const [waitMs, jobs] = reply as [number, string[][]]
        onWait?.(jobs.length > 0 ? 0 : waitMs)
        for (const [uid] of jobs) this.#runJob(uid!, token)
      }
    )
  }

  #runJob(uid: string, token: string): void {
    const ending = this.#isCalm ? 'ack' : this.#random.pick(ENDINGS)
    const after = (ms: number, next: () => void): void => {
      this.#pendingCount++
      this.#world.events.after(this.#random.below(1000 * ms), () => {
        next()
        this.#pendingCount--
      })
    }
    const release = (wasRejected: boolean): void =>
      this.#send(['release', token, this.#random.pick(['0', '100']), uid], undefined, wasRejected)
    const acknowledge = (): void => this.#send(['ack', uid, token], (reply) => reply === null && release(true))
    if (ending === 'throw' || ending === 'crash') this.#faults.set(uid, (this.#faults.get(uid) ?? 0) + 1)
    if (ending === 'throw') after(50, () => this.#send(['fail', uid, token, 'thrown']))
    if (ending === 'ack') after(20, acknowledge)
    if (ending === 'release') after(50, () => release(false))
    if (ending === 'outage') after(3 * LEASE_MS, () => release(false))
    if (ending === 'slow')
      after(LEASE_MS, () => this.#send(['renew', String(LEASE_MS), uid, token], () => after(LEASE_MS, acknowledge)))
  }

  /** @param done gets the command's reply: null if it was rejected, undefined if the store has not kept it */
  #send(words: Words, done?: (reply: Reply | undefined) => unknown, wasRejected = false): void {
    const [name, ...args] = words
    const commands = [
      [`queue.${name}`, QUEUE, ...args],
      ['incr', '{q}position'],
      ['queue.claim', 'queue:{q}clock:', '', '0', '0'],
      ['queue.counts', QUEUE],
      ['get', `${QUEUE}next`],
      ...(name === 'ack' ? [['rpush', this.#effects, args[0]!]] : [])
    ]
    this.#retry(commands, (replies) => {
      if (replies === null && name !== 'ack') this.#violate('job-model', `${words.join(' ')} was rejected`)
      if (replies === null || replies === undefined) return done?.(replies)
      const [told, position, [, , timeMs], counts, next] = replies as [Reply, number, number[], number[], string | null]
      const reply = name === 'ack' ? 'OK' : told
      this.#steps.set(position, { words, timeMs: timeMs!, reply, counts, next, wasRejected })
      return done?.(reply)
    })
  }

  #retry(commands: readonly Words[], done: (replies: readonly Reply[] | null | undefined) => unknown): void {
    const world = this.#world
    const isRead = commands.length === 1
    const idempotency = isRead ? undefined : { key: Buffer.from(`job${this.#createId()}`), sequence: 1 }
    const tag = commands[0]![0] === 'lrange' ? this.#effects[1]! : 'q'
    const step = { commands, isTransaction: true, checks: [], tag, originReplies: [], rollsBack: true, idempotency }
    const hasUntaggedKeys = commands.at(-1)![0] === 'rpush' && this.#effects[1] !== tag
    let isDone = false
    const attempt = (): void => {
      if (isDone) return
      world.events.after(1000 * (TIMEOUT_MS + 100), attempt)
      const open = world.running().filter(({ isOpen }) => isOpen)
      if (open.length === 0) return
      const request = { database: 0, protocol: 2, steps: [step], hasUntaggedKeys } as const
      this.#random.pick(open).driver!.store.run(request, { timeoutMs: TIMEOUT_MS }, (response) => {
        const text = response.kind === 'ran' ? response.replies[0] : undefined
        if (isDone || text === undefined) return
        const reply = decodeReply(text)
        if (isError(reply) && !reply.text.includes('LEASELOST')) this.#violate('job-model', `an error: ${reply.text}`)
        isDone = true
        done(Array.isArray(reply) ? reply : isError(reply) ? null : undefined)
        this.#pendingCount--
      })
    }
    this.#pendingCount++
    attempt()
  }
}
