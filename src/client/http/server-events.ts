import { unexpectedAnswer } from './errors.js'
import { ANSWER_BYTES_MAX } from './nodes.js'

/**
 * One event of `text/event-stream` (HTML Living Standard, section 9.2). `id` is undefined unless the event itself has
 * one.
 */
export interface ServerEvent {
  readonly name: string
  readonly id: string | undefined
  readonly data: string
}

/** Cuts a stream of text into events. An event that the stream ends within is never returned. */
export class ServerEventParser {
  #line = ''
  #name = ''
  #id: string | undefined
  #data: string | undefined

  /** @returns the events that this text completes @throws {ClientError} if an event is too long */
  push(text: string): ServerEvent[] {
    const [first = '', ...more] = text.split('\n')
    const lines = [this.#line + first, ...more]
    this.#line = lines.pop() as string
    const events = lines.flatMap((line) => this.#take(line.endsWith('\r') ? line.slice(0, -1) : line))
    if (this.#line.length + (this.#data?.length ?? 0) > ANSWER_BYTES_MAX)
      throw unexpectedAnswer('an event without an end', 'unchanged')
    return events
  }

  #take(line: string): ServerEvent[] {
    if (line === '') {
      const events = this.#data === undefined ? [] : [{ name: this.#name || 'message', id: this.#id, data: this.#data }]
      this.#name = ''
      this.#id = this.#data = undefined
      return events
    }
    const [head = '', field] = /^([^:]*):? ?/.exec(line) ?? []
    const value = line.slice(head.length)
    if (field === 'event') this.#name = value
    else if (field === 'id') this.#id = value === '' ? undefined : value
    else if (field === 'data') this.#data = this.#data === undefined ? value : `${this.#data}\n${value}`
    return []
  }
}
