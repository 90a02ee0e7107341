/**
 * The workload `large-strings`: a client changes and reads parts of strings that the segment log stores in pages, and
 * lists them while some of their pages are only in the write buffer.
 */
import type { Operation, Words } from '../../../protocols/kv/index.ts'
import { VALUE_PAGE_BYTES } from '../../../src/base/index.ts'
import { bytesOf } from '../text.ts'
import { keyOf, requestOf, stepOf, withMark } from './collections.ts'
import { readScan } from './scans.ts'
import type { Scan } from './scans.ts'
import { SimulatedClient } from './simulated-client.ts'
import type { WorkloadContext } from './simulated-client.ts'

/** No other workload uses these keys. */
const SPACES = [
  { database: 0, tag: 'long1' },
  { database: 24, tag: undefined }
] as const
const NAMES = ['a', 'b']
/** So long that the end of a run does not wait for it. */
const TTL_MS = 400 * 86_400_000

type Space = (typeof SPACES)[number]

export class LargeStringWorkload extends SimulatedClient {
  constructor(stage: WorkloadContext) {
    super(stage, 'strings')
  }

  start(scans: Scan[]): void {
    for (const space of SPACES) for (const name of NAMES) this.#send(space, [this.#setting(keyOf(space, name))])
    this.keepSending(1, () => {
      const space = this.pick(SPACES)
      const key = keyOf(space, this.pick(NAMES))
      if (this.random.chance(1, 8)) this.#transact(space, bytesOf(key))
      else if (this.random.chance(1, 5)) this.#send(space, [this.#reading(key)], true)
      else
        this.#send(
          space,
          Array.from({ length: this.pick([1, 1, 1, 3]) }, () => this.#changing(key))
        )
    })
    this.loop(1 / 15, (again) => {
      const space = this.pick(SPACES)
      const prefix = space.tag === undefined ? undefined : bytesOf(this.pick(['{', keyOf(space, '')]))
      const request = {
        database: space.database,
        prefix,
        order: 'bytes',
        reverse: this.random.chance(1, 3),
        withValues: this.random.chance(1, 2),
        limit: 2
      } as const
      scans.push(readScan(this, request, 100, again))
    })
  }

  #send(space: Space, commands: readonly Words[], isRead = false): void {
    const request = requestOf(space, withMark(this.unique(), [stepOf(space, commands, true)]), isRead)
    this.withNode((node) => this.stage.clients.run(node, { ...request, isOrdered: !isRead }, this.options(), () => {}))
  }

  #transact({ database }: Space, key: Buffer): void {
    const operation = this.pick<Operation>([
      { op: 'get', key },
      { op: 'persist', key },
      { op: 'expire', key, expiry: { kind: 'after', ms: TTL_MS } }
    ])
    this.transact({ database, checks: [], operations: [operation], onFailure: 'abort' }, () => {})
  }

  /** Mostly near the end of a page, where an edit may span two. Few places, so that edits also undo each other. */
  #offset(): number {
    return Math.max(0, VALUE_PAGE_BYTES * this.random.below(7) + this.pick([-2, 0, 4096]))
  }

  #setting(key: string): Words {
    return [
      'set',
      key,
      this.unique().padEnd(4 * VALUE_PAGE_BYTES + this.pick([0, 100, VALUE_PAGE_BYTES]), this.unique())
    ]
  }

  #reading(key: string): Words {
    const start = this.#offset()
    return ['getrange', key, String(start), String(start + 5)]
  }

  #changing(key: string): Words {
    if (this.random.chance(1, 100)) return this.#setting(key)
    return this.pick([
      ['setrange', key, String(this.#offset()), this.pick(['x', 'y', 'xyz'])],
      ['setrange', key, String(this.#offset()), this.unique()],
      ['append', key, this.unique()],
      ['pexpire', key, String(TTL_MS + this.random.below(1000))],
      this.#reading(key)
    ])
  }
}
