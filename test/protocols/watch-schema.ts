import type { Change, WatchMessage } from '../../protocols/index.js'

const kindNumber = { set: 1, delete: 2, expired: 3, cleared: 4 }
const reasonNumber = { forgotten: 1, masterless: 2, elsewhere: 3 }

function changePlain({ kind, previous, lastBucket, ...rest }: Change): Record<string, unknown> {
  return {
    ...Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== undefined)),
    kind: kindNumber[kind],
    ...(lastBucket === rest.bucket ? {} : { lastBucket }),
    ...(previous === 'omitted' ? { previousOmitted: true } : previous === undefined ? {} : { previous })
  }
}

/** Converts a watch message to a plain object for protobufjs. */
export function watchPlain(message: WatchMessage): Record<string, unknown> {
  switch (message.kind) {
    case 'pull': {
      const { kind, range, ...rest } = message
      return { [kind]: { ...rest, ...range } }
    }
    case 'pulled': {
      const { range, after, upTo, changes } = message.span
      return {
        pulled: {
          id: message.id,
          span: { ...range, after, upTo, ...(changes.length === 0 ? {} : { changes: changes.map(changePlain) }) }
        }
      }
    }
    case 'pull-rejected':
      return { pullRejected: { id: message.id, reason: reasonNumber[message.reason] } }
    case 'keep-history':
      return {
        keepHistory:
          message.watched.length === 0
            ? {}
            : { watched: message.watched.map(({ range, forMs }) => ({ ...range, forMs })) }
      }
  }
}
