import type { ChannelName } from '../../src/ports/index.ts'
import { describeFrame } from '../observe/index.ts'
import type { Fact, Violation } from '../observe/index.ts'
import { formatFact, formatFault, formatLine, formatOperation, formatViolation } from '../report/index.ts'
import type { RecordedFault, RecordedOperation, RunSink } from '../run/index.ts'

/**
 * Writes a trace of a simulation run: one line per event, as it happens. Client operations are written last, at the end
 * of the run.
 */
export class TraceSink implements RunSink {
  readonly #stream: { write(text: string): unknown }
  /** The events of the warm-up, which wait until its end is known. Undefined if events are written at once. */
  #held: Array<() => string> | undefined
  #originUs = 0

  /** @param hasFileTimes whether times count from the end of the warm-up, so that its own are negative */
  constructor(stream: { write(text: string): unknown }, hasFileTimes = false) {
    this.#stream = stream
    this.#held = hasFileTimes ? [] : undefined
  }

  begin(atUs: number): void {
    if (this.#held !== undefined) this.#originUs = atUs
    this.flush()
  }

  /** Writes the events that are held back, as they still are if the run has failed in its warm-up. */
  flush(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const format of held) this.#line(format)
  }

  fact(fact: Fact): void {
    this.#line(() => formatFact(this.#shift(fact)))
  }

  sent(atUs: number, from: string, to: string, channel: ChannelName, payload: Uint8Array): void {
    this.#line(() => formatLine(atUs - this.#originUs, from, `→ ${to} ${channel}: ${describeFrame(channel, payload)}`))
  }

  delivered(atUs: number, from: string, to: string, channel: ChannelName, payload: Uint8Array): void {
    this.#line(() => formatLine(atUs - this.#originUs, to, `← ${from} ${channel}: ${describeFrame(channel, payload)}`))
  }

  fault(fault: RecordedFault): void {
    this.#line(() => formatFault(this.#shift(fault)))
  }

  operation(operation: RecordedOperation): void {
    this.#line(() => formatOperation(operation, this.#originUs))
  }

  violation(violation: Violation): void {
    this.#line(() => formatViolation(this.#shift(violation)))
  }

  #shift<Event extends { readonly atUs: number }>(event: Event): Event {
    return { ...event, atUs: event.atUs - this.#originUs }
  }

  #line(format: () => string): void {
    if (this.#held !== undefined) this.#held.push(format)
    else this.#stream.write(`${format().replaceAll('\n', '\\n')}\n`)
  }
}
