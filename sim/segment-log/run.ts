import { PAGE_COUNT_MIN, Prng, silentLogger } from '../../src/base/index.ts'
import { DiskError, MultipartPut, touches } from '../../src/ports/index.ts'
import type { DiskDone, DiskOperation, ReadView } from '../../src/ports/index.ts'
import { attempt, REFERRERS_RANGE, SegmentLog } from '../../src/disk/log/index.ts'
import type { SegmentLogOptions } from '../../src/disk/log/index.ts'
import type { ByteMap } from '../disk/byte-map.ts'
import { toWholePut } from '../disk/page-puts.ts'
import { VirtualDisk } from '../disk/virtual-disk.ts'
import { FILE_DAMAGES, VirtualFiles } from '../disk/virtual-files.ts'
import { Timeline } from '../kernel/event-queue.ts'
import { DiskModel, Violation } from './model.ts'
import { drawOptions, DiskRequestGenerator } from './workload.ts'

const ACTION_COUNT = 1200
/**
 * How many timer ticks the log gets at the end of a run to free unused space. `SETTLING_STEPS_MAX` limits the work
 * after each tick.
 */
const SETTLING_TICKS = 60
const SETTLING_STEPS_MAX = 100_000

export interface LogRunResult {
  /** The violated invariant, formatted as `<name>: <description>`, or undefined if all invariants held. */
  readonly violation: string | undefined
  readonly counts: Readonly<Record<string, number>>
  readonly traceHash: string
}

/** Runs the segment log simulation with one seed. */
export function runLog(seed: number): LogRunResult {
  const run = new SegmentLogSimulation(new Prng(`segment log ${seed}`))
  let violation: string | undefined
  try {
    run.run()
  } catch (error) {
    violation =
      error instanceof Violation
        ? error.message
        : `no-exception: ${error instanceof Error ? error.stack : String(error)}`
  }
  return { violation, counts: { ...run.counts, ...run.files.counts }, traceHash: run.database.digest() }
}

class SegmentLogSimulation {
  readonly counts = {
    batches: 0,
    pagePuts: 0,
    crashes: 0,
    crashesInStarts: 0,
    damages: 0,
    rejectedStarts: 0,
    damagedTails: 0
  }
  readonly files: VirtualFiles
  readonly database: VirtualDisk
  readonly #random: Prng
  readonly #time = new Timeline()
  readonly #model = new DiskModel()
  readonly #workload: DiskRequestGenerator
  readonly #options: SegmentLogOptions
  #disk!: SegmentLog
  /**
   * The state of the simulated process. It is `starting` until its first write is durable, because a real node serves
   * no data before that. `over` means that injected disk damage has ended the simulation run.
   */
  #state: 'starting' | 'running' | 'failed' | 'over' = 'starting'
  #readViews: Array<{ readonly readView: ReadView; readonly expected: ByteMap }> = []
  #readCount = 0

  constructor(random: Prng) {
    this.#random = random
    this.#workload = new DiskRequestGenerator(random)
    this.#options = drawOptions(random)
    const deferring =
      (usual: number) =>
      (step: () => void): void => {
        this.#time.at(this.#time.now + random.between(1, random.chance(1, 20) ? 30 * usual : usual), step)
      }
    this.files = new VirtualFiles(deferring(10), random)
    this.database = new VirtualDisk({ defer: deferring(2 << random.below(7)), clearKeysMax: 4 })
  }

  run(): void {
    const random = this.#random
    const old = this.#workload.oldRecords()
    this.database.write(old, () => {
      this.#model.acknowledged.apply(old)
    })
    this.#drain()
    this.#start()
    const faultGap = 10 << random.below(6)
    const damageAt = random.chance(1, 3) ? random.below(ACTION_COUNT) : Infinity
    for (let action = 0; action < ACTION_COUNT && !this.#isOver; action++) {
      if (action === damageAt) this.#damage()
      if (random.chance(1, this.#state === 'running' && (action < damageAt || action > damageAt + 20) ? faultGap : 8))
        this.#fault()
      else if (this.#state === 'running') this.#request()
      if (random.chance(1, 30)) this.#heal()
      for (let steps = random.below(4); steps > 0 && !this.#isOver; steps--) this.#step()
    }
    if (!this.#isOver) this.#end()
  }

  get #isOver(): boolean {
    return this.#state === 'over'
  }

  #step(): boolean {
    return this.#time.step(this.#time.now + 10_000)
  }

  #drain(): void {
    for (let steps = 0; this.#step(); steps++)
      if (steps > SETTLING_STEPS_MAX) throw new Violation('progress', 'the disk never comes to rest')
  }

  #start(): void {
    this.files.readFailure = undefined
    this.#readViews = []
    this.#readCount = 0
    this.#state = 'over'
    if (this.#model.isDamaged && this.files.isTailDamaged) {
      this.counts.damagedTails++ // only other nodes can detect a damaged tail, by batch numbers
      return
    }
    try {
      this.#disk = new SegmentLog(
        { database: this.database, files: this.files, log: silentLogger, freshSalt: this.#random.uint32() },
        this.#options
      )
    } catch (error) {
      this.#model.checkError(error)
      this.counts.rejectedStarts++
      return
    }
    this.#state = 'starting'
    this.#disk.write(
      [],
      this.#unlessFailed(() => {
        this.files.readFailure = undefined
        this.#state = this.#model.checkRestart(this.#disk, this.#workload.keys) ? 'running' : 'over'
      })
    )
  }

  #unlessFailed(succeeded: () => void): DiskDone {
    return (error) => {
      if (error !== undefined) {
        this.#model.checkError(error)
        this.#state = 'failed'
      } else if (this.#state === 'failed')
        throw new Violation('durability', 'a change was acknowledged after another had failed')
      else succeeded()
    }
  }

  #crash(how: 'killed' | 'without power'): void {
    this.counts[this.#state === 'starting' ? 'crashesInStarts' : 'crashes']++
    this.files.crash(how)
    this.database.crash('tail', this.#random)
    this.#start()
  }

  #fault(): void {
    const planted = new DiskError('write_failed', 'planted')
    switch (this.#random.below(11)) {
      case 0:
        this.files.isFull = true
        this.database.availableBytes = 0
        return
      case 1:
        this.database.stall(true)
        return
      case 2:
        this.files.nextWriteFailure = planted
        return
      case 3:
        this.database.failNextWrite(planted, { reachesDisk: this.#random.chance(1, 2) })
        return
      case 4:
        this.files.readFailure = new DiskError('read_failed', 'planted')
        return
      default:
        this.#crash(this.#random.chance(1, 2) ? 'killed' : 'without power')
    }
  }

  #heal(): void {
    this.files.isFull = false
    this.database.availableBytes = Infinity
    this.files.readFailure = undefined
    this.database.stall(false)
  }

  #damage(): void {
    this.counts.damages++
    this.#model.isDamaged = true
    this.files.damage(FILE_DAMAGES[this.#random.below(FILE_DAMAGES.length)] ?? 'flipped-bit')
    if (this.#random.chance(1, 3)) this.#crash('killed') // the next append would overwrite a stray record
  }

  #request(): void {
    const [disk, model, random] = [this.#disk, this.#model, this.#random]
    const drawn = random.below(100)
    if (drawn < 60) {
      if (model.batches.length < 3) this.#writeWithPages(this.#workload.batch())
    } else if (drawn < 70) model.checkGet(disk, model.visible(disk), this.#workload.key())
    else if (drawn < 76) this.#readRanges(model.visible(disk))
    else if (drawn < 82) this.#readFromView()
    else if (drawn < 84) this.#readViews.push({ readView: disk.readView(), expected: model.visible(disk) })
    else if (drawn < 88) this.#readViews.splice(random.below(3), 1)[0]?.readView.close()
    else if (drawn < 99) disk.tick(random.chance(1, 4))
    else {
      const range = this.#workload.range()
      model.clears.add(range)
      disk.clear(
        range,
        this.#unlessFailed(() => {
          model.cleared(range)
        })
      )
    }
  }

  #writeWithPages(batch: DiskOperation[]): void {
    const logged = [...batch]
    const { pageBytes } = this.#options
    for (let left = this.#random.below(3); left > 0; left--) {
      const key = this.#workload.dataKey()
      const rest = this.#pagesOf(key, batch)
      if (rest === undefined) continue
      const put = this.#workload.pagePut(key, rest.length, pageBytes)
      this.counts.pagePuts++
      logged.push(put)
      batch.push(toWholePut(put, rest, pageBytes))
    }
    this.#write(batch, logged)
  }

  /** What follows the head of a key's value after all pending batches and `batch`, if that is stored in pages. */
  #pagesOf(key: Buffer, batch: readonly DiskOperation[]): Uint8Array | undefined {
    const { acknowledged, batches, clears } = this.#model
    if (clears.values().some((range) => touches([{ key }], range))) return undefined
    const last = [...batches.flat(), ...batch].findLast((each) => key.equals(each.key))
    if (last !== undefined) {
      const rest = last instanceof MultipartPut && last.parts.length === 2 ? last.parts[1]! : undefined
      return rest !== undefined && rest.length >= PAGE_COUNT_MIN * this.#options.pageBytes ? rest : undefined
    }
    const found = attempt(() => this.#disk.peek(key))
    return found && 'isPaged' in found ? acknowledged.get(key)?.subarray(-found.restBytes) : undefined
  }

  /** @param logged what the log gets instead of `batch`, with the same effect */
  #write(batch: readonly DiskOperation[], logged = batch): void {
    this.counts.batches++
    this.#model.batches.push(batch)
    this.#disk.write(
      logged,
      this.#unlessFailed(() => {
        this.#model.written(batch)
      })
    )
  }

  #readFromView(): void {
    const open = this.#readViews[this.#random.below(2)]
    if (open === undefined) return
    this.#model.checkGet(open.readView, open.expected, this.#workload.key())
    this.#readRanges(open.expected, open.readView)
  }

  #readRanges(expected: ByteMap, readView?: ReadView): void {
    const reads = this.#workload.reads()
    this.#readCount++
    this.#disk.readRanges(
      reads,
      (found) => {
        this.#readCount--
        const isClosed = readView !== undefined && !this.#readViews.some((open) => open.readView === readView)
        if (!(isClosed && found instanceof DiskError && found.code === 'closed'))
          this.#model.checkRanges(found, expected, reads)
      },
      readView
    )
  }

  /**
   * The final checks: without further faults, every request ends, nothing is lost in one more power failure, and the
   * space of dead values is freed.
   */
  #end(): void {
    const model = this.#model
    this.#heal()
    this.#drain()
    if (this.#isOver) return
    if (
      this.#state === 'starting' ||
      (this.#state === 'running' && model.batches.length + model.clears.size + this.#readCount > 0)
    )
      throw new Violation('progress', 'a request never got a response')
    this.#crash('without power')
    this.#drain()
    if (model.isDamaged) return
    this.#checkSpace()
    // Fill two more segments, because the space of the segment that is being written is never freed.
    const filler: DiskOperation = {
      kind: 'put',
      key: this.#workload.key(),
      value: Buffer.alloc(this.#options.segmentBytes)
    }
    for (const batch of [
      [filler],
      [filler],
      this.#workload.keys.map((key): DiskOperation => ({ kind: 'delete', key }))
    ]) {
      this.#write(batch)
      this.#drain()
    }
    this.#checkSpace()
    const [oldest = 0] = this.files.list()
    if (this.database.contents(REFERRERS_RANGE).some(({ key }) => Buffer.from(key).readUInt32BE(1) < oldest))
      throw new Violation('space', 'a list of referrers has outlived its segment')
  }

  #checkSpace(): void {
    const { acknowledged } = this.#model
    for (let tick = 0; tick < SETTLING_TICKS; tick++) {
      this.#readRanges(acknowledged)
      this.#disk.tick(false)
      this.#drain()
    }
    for (const key of this.#workload.keys) this.#model.checkGet(this.#disk, acknowledged, key)
    const liveBytes = this.#workload.keys.reduce((sum, key) => sum + (acknowledged.get(key)?.length ?? 0), 0)
    const takenBytes = this.files
      .list()
      .slice(0, -2)
      .reduce((sum, segment) => sum + this.files.sizeOf(segment), 0)
    if (takenBytes > 3 * liveBytes)
      throw new Violation('space', `${liveBytes} bytes of values take ${takenBytes} in ended segments`)
  }
}
