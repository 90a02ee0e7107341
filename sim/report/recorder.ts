import type { ChannelName } from '../../src/ports/index.ts'
import type { Fact, Violation } from '../observe/facts.ts'
import type { RecordedFault, RecordedMessage, RecordedOperation, Recording } from '../run/recording.ts'
import { BoundedEventBuffer } from './bounded-event-buffer.ts'

export interface RecorderOptions {
  /** Describes a frame as readable text; called only for frames that are kept. */
  readonly describe: (channel: ChannelName, payload: Uint8Array) => string
  /**
   * Maximum number of frames. The default of 200,000 covers 80 virtual seconds of five busy nodes, and gives a report
   * of about 20 MB.
   */
  readonly messagesMax?: number
  /**
   * Maximum number of facts (events on nodes) in each of two groups: facts about log entries, and facts about roles and
   * processes. Default 200,000.
   */
  readonly factsMax?: number
  /** Maximum number of operations. Default 200,000. If there are more, the first ones are kept. */
  readonly operationsMax?: number
  /**
   * Only a limited number of network messages and node events are recorded: those around this virtual time, in µs.
   * Defaults to the time of the first violation of an invariant. Set it to see a different part of the run.
   */
  readonly focusUs?: number
}

/** The parts of a recording that are known only at the end of the run. */
export type Outcome = Pick<
  Recording,
  | 'seed'
  | 'commit'
  | 'scenario'
  | 'traceHash'
  | 'linearizations'
  | 'warmUpEndUs'
  | 'healedUs'
  | 'endUs'
  | 'originUs'
  | 'timeline'
>

const MESSAGES_MAX = 200_000
const FACTS_MAX = 200_000
const OPERATIONS_MAX = 200_000
const FAULTS_MAX = 20_000
const VIOLATIONS_MAX = 1000
/**
 * To save memory, a payload larger than this is turned into text at once, and only the text is kept. A frame usually
 * has 100 bytes.
 */
const PAYLOAD_HELD_BYTES_MAX = 2048

/** A frame that was sent, and may have been delivered. */
interface Entry {
  readonly sentUs: number
  deliveredUs: number | undefined
  readonly from: string
  readonly to: string
  readonly channel: ChannelName
  /**
   * The frame's bytes, kept until `finish` converts them to text. Undefined for a large payload, which is converted to
   * `text` at once.
   */
  readonly payload: Uint8Array | undefined
  readonly text: string | undefined
  /** A prefix for the frame's description: `(again)` for a duplicate, `(injected)` if no node sent it, or empty. */
  readonly remark: string
  /** An earlier frame with the same payload, for example to another node. */
  readonly other: Entry | undefined
}

interface Numbered {
  readonly number: number
  readonly fact: Fact
}

/**
 * Collects a run for a report, as plain data of bounded size. If there are too many frames and facts, it keeps the last
 * ones before the first violation, because they explain it better than the beginning of the run. Facts about roles and
 * processes are rare and have a limit of their own, so that the report shows each replica's role for the whole run.
 */
export class RunRecorder {
  readonly #describe: RecorderOptions['describe']
  readonly #operationsMax: number
  readonly #focusUs: number | undefined
  readonly #messages: BoundedEventBuffer<Entry>
  readonly #entryFacts: BoundedEventBuffer<Numbered>
  readonly #roleFacts: BoundedEventBuffer<Numbered>
  readonly #faults: RecordedFault[] = []
  readonly #operations: RecordedOperation[] = []
  readonly #violations: Violation[] = []
  /** For each payload (by object identity), the recorded entry of the last frame that was sent with it. */
  readonly #byPayload = new WeakMap<Uint8Array, Entry>()
  #factCount = 0
  #omitted = 0
  #isPast = false

  constructor(options: RecorderOptions) {
    this.#describe = options.describe
    this.#operationsMax = options.operationsMax ?? OPERATIONS_MAX
    this.#focusUs = options.focusUs
    this.#messages = new BoundedEventBuffer(options.messagesMax ?? MESSAGES_MAX)
    this.#entryFacts = new BoundedEventBuffer(options.factsMax ?? FACTS_MAX)
    this.#roleFacts = new BoundedEventBuffer(options.factsMax ?? FACTS_MAX)
  }

  fact(fact: Fact): void {
    this.#checkFocus(fact.atUs)
    const numbered = { number: this.#factCount++, fact }
    switch (fact.kind) {
      case 'appended':
      case 'acknowledged':
      case 'committed':
        this.#entryFacts.push(numbered)
        return
      default:
        this.#roleFacts.push(numbered)
    }
  }

  /** A frame is sent. @param payload identifies the frame: `delivered` is later called with the same array object */
  sent(atUs: number, from: string, to: string, channel: ChannelName, payload: Uint8Array): void {
    this.#checkFocus(atUs)
    const entry = this.#keep(
      { sentUs: atUs, deliveredUs: undefined, from, to, channel, remark: '', other: this.#byPayload.get(payload) },
      payload
    )
    if (entry !== undefined) this.#byPayload.set(payload, entry)
  }

  /**
   * A frame is delivered: for the first time, as a duplicate, or injected (no node sent it). If the recorder is full, a
   * frame whose sending was not recorded is ignored here, because `sent` has already counted it as omitted.
   */
  delivered(atUs: number, from: string, to: string, channel: ChannelName, payload: Uint8Array): void {
    this.#checkFocus(atUs)
    let entry = this.#byPayload.get(payload)
    while (entry !== undefined && !(entry.from === from && entry.to === to)) entry = entry.other
    if (entry !== undefined && entry.deliveredUs === undefined) entry.deliveredUs = atUs
    else if (entry !== undefined || !this.#messages.isFull)
      this.#keep(
        {
          sentUs: entry?.sentUs ?? atUs,
          deliveredUs: atUs,
          from,
          to,
          channel,
          remark: entry === undefined ? '(injected) ' : '(again) ',
          other: undefined
        },
        payload
      )
  }

  fault(fault: RecordedFault): void {
    this.#first(this.#faults, fault, FAULTS_MAX)
  }

  operation(operation: RecordedOperation): void {
    this.#first(this.#operations, operation, this.#operationsMax)
  }

  violation(violation: Violation): void {
    this.#first(this.#violations, violation, VIOLATIONS_MAX)
    if (this.#focusUs === undefined) this.#pass()
  }

  finish(outcome: Outcome): Recording {
    const facts = [...this.#roleFacts.items(), ...this.#entryFacts.items()]
      .sort((a, b) => a.number - b.number)
      .map(({ fact }) => fact)
    const messages = this.#messages
      .items()
      .map((entry) => this.#message(entry))
      .sort((a, b) => a.sentUs - b.sentUs)
    return {
      ...outcome,
      violations: this.#violations,
      facts,
      messages,
      faults: this.#faults,
      operations: this.#operations,
      omitted: this.#omitted + this.#messages.omitted + this.#entryFacts.omitted + this.#roleFacts.omitted
    }
  }

  /**
   * Called for each event. Once the time of interest (`focusUs`) is reached, the event buffers stop overwriting old
   * events.
   */
  #checkFocus(nowUs: number): void {
    if (this.#focusUs !== undefined && nowUs >= this.#focusUs && !this.#isPast) this.#pass()
  }

  #pass(): void {
    this.#isPast = true
    this.#messages.pass()
    this.#entryFacts.pass()
    this.#roleFacts.pass()
  }

  #keep(frame: Omit<Entry, 'payload' | 'text'>, payload: Uint8Array): Entry | undefined {
    if (this.#messages.isFull) {
      this.#omitted++
      return undefined
    }
    const isHeld = payload.length <= PAYLOAD_HELD_BYTES_MAX
    const entry = {
      ...frame,
      payload: isHeld ? payload : undefined,
      text: isHeld ? undefined : this.#describe(frame.channel, payload)
    }
    this.#messages.push(entry)
    return entry
  }

  #message({ sentUs, deliveredUs, from, to, channel, payload, text, remark }: Entry): RecordedMessage {
    const said = text ?? (payload === undefined ? '' : this.#describe(channel, payload))
    return { sentUs, deliveredUs, from, to, channel, text: `${remark}${said}` }
  }

  #first<Item>(list: Item[], item: Item, max: number): void {
    if (list.length < max) list.push(item)
    else this.#omitted++
  }
}
