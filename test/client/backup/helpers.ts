import { Files } from '../../../src/client/backup/index.js'
import type { Cluster, Observer } from '../../../src/client/backup/index.js'
import { Nodes } from '../../../src/client/http/index.js'
import { decodeSavedKeys, decodeSentBlocks } from '../../../protocols/kv/index.js'
import type { SavedKey } from '../../../protocols/kv/index.js'
import type { Client } from '../http/test-client.js'

type Request = Parameters<Cluster['ask']>[0]
type Answer = Awaited<ReturnType<Cluster['ask']>>
/** Intercepts the requests of a command to its cluster. `send` forwards the request. */
export type Meddler = (request: Request, send: () => Promise<Answer>) => Promise<Answer>

export const isPage = ({ method, path }: Request): boolean => method === 'GET' && path.startsWith('/v1/exports')
export const isLaterPage = (request: Request): boolean => isPage(request) && request.path.includes('cursor=')
/** The keys that a request writes as blocks. */
export const keysSent = ({ body }: Request): SavedKey[] =>
  Buffer.isBuffer(body) ? decodeSentBlocks(body).flatMap(({ keys }) => decodeSavedKeys(keys)) : []

/** Runs a backup or a restore whose requests pass through `meddler`. Its notes are added to `notes`. */
export async function meddled<Result>(
  urls: readonly string[],
  meddler: Meddler,
  run: (cluster: Cluster, files: Files, observer: Observer) => Promise<Result>,
  notes: string[] = []
): Promise<Result> {
  const [nodes, files] = [new Nodes({ urls, timeoutMs: 120_000 }), new Files()]
  try {
    return await run({ ask: (request, options) => meddler(request, () => nodes.ask(request, options)) }, files, {
      progress: () => {},
      note: (sentence) => {
        notes.push(sentence)
      }
    })
  } finally {
    nodes.close()
    await files.close()
  }
}

/**
 * Calls `use` with a line for each key of the databases. It reads them by scans, which share no code with backups above
 * the disk.
 */
export async function scanLines(
  client: Client,
  databases: readonly number[],
  use: (line: string) => void
): Promise<void> {
  for (const database of databases) {
    for await (const page of client.scan({ database, order: 'any', limit: 5000 })) {
      for (const { key, value, expiresAtMs } of page)
        use(`${database} ${key.toString('latin1')} ${expiresAtMs ?? 'never'} ${value.toString('latin1')}`)
    }
  }
}

/**
 * An atomic batch, which must succeed. Unlike `Client.transact`, it takes operations as JSON has them.
 */
export async function batch(client: Client, db: number, operations: readonly object[]): Promise<void> {
  await client.batch({ db, operations })
}
