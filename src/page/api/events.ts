import { type RequestOptions, request, unreachable } from './requests.js'

/** One event of `text/event-stream`. */
export interface ServerEvent {
  readonly name: string
  readonly id: string | undefined
  readonly data: string
}

/**
 * Reads server-sent events until the node ends the stream. `EventSource` is of no use, because it cannot send a token.
 * @param onEvents called for each piece that arrives, also if it has no whole event, such as a comment that keeps the
 * connection alive
 * @throws {ApiError} if the stream is refused or breaks, or `signal` aborts
 */
export async function readEvents(
  path: string,
  options: RequestOptions,
  onEvents: (events: ServerEvent[]) => void
): Promise<void> {
  const { body } = await request(path, { ...options, headers: { ...options.headers, Accept: 'text/event-stream' } })
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  while (reader !== undefined) {
    const { done, value } = await reader.read().catch(() => {
      throw unreachable('GET')
    })
    if (done) return
    const blocks = (rest + value).split('\n\n')
    rest = blocks.pop() ?? ''
    onEvents(blocks.flatMap(eventIn))
  }
}

function eventIn(block: string): ServerEvent[] {
  const lines = block.split('\n')
  const field = (name: string): string[] =>
    lines.filter((line) => line.startsWith(`${name}:`)).map((line) => line.slice(name.length + 1).replace(/^ /, ''))
  const data = field('data')
  return data.length === 0
    ? []
    : [{ name: field('event').at(-1) ?? 'message', id: field('id').at(-1), data: data.join('\n') }]
}
