export interface ServerEvent {
  readonly name: string
  readonly id: string | undefined
  readonly data: Record<string, unknown>
}

/** Reads the server-sent events of a response one by one. */
export class EventReader {
  readonly #reader: ReadableStreamDefaultReader<string>
  #text = ''

  constructor(response: Response) {
    if (response.body === null) throw new Error(`status ${response.status} without a body`)
    this.#reader = response.body.pipeThrough(new TextDecoderStream()).getReader()
  }

  /** The next event, or undefined if the stream has ended. Rejects if it was broken off. */
  async next(): Promise<ServerEvent | undefined> {
    while (!this.#text.includes('\n\n')) {
      const { done, value } = await this.#reader.read()
      if (done) return undefined
      this.#text += value
    }
    const end = this.#text.indexOf('\n\n')
    const fields = new Map(
      this.#text
        .slice(0, end)
        .split('\n')
        .map((line) => [line.slice(0, line.indexOf(':')), line.slice(line.indexOf(':') + 2)])
    )
    this.#text = this.#text.slice(end + 2)
    return {
      name: fields.get('event') ?? 'message',
      id: fields.get('id'),
      data: JSON.parse(fields.get('data') ?? '') as Record<string, unknown>
    }
  }

  /** The events up to and including the next one with this name. */
  async until(name: string): Promise<ServerEvent[]> {
    const event = await this.next()
    if (event === undefined) throw new Error(`the stream ended before an event "${name}"`)
    return event.name === name ? [event] : [event, ...(await this.until(name))]
  }

  close(): Promise<void> {
    return this.#reader.cancel()
  }
}
