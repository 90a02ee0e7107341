import { Client, ClientError } from '../../client/http/index.js'
import type { WithToken } from '../asking/ask-node.js'
import { batch } from '../commands/batch.js'
import { EXIT } from './exit-codes.js'
import { scan, watch } from '../commands/scan.js'
import { localUrls } from '../asking/addresses.js'
import { runLocked } from '../commands/lock.js'
import { VARIABLES } from './read-command.js'
import type { DataCommand } from './read-command.js'
import { refusal } from './session.js'
import type { Session } from './session.js'
import { clear, del, get, incr, set } from './writes.js'
import { Streams } from '../output/streams.js'
import type { Stdio } from '../output/streams.js'

/** Runs `get`, `set`, `del`, `incr`, `scan`, `watch`, `batch` or `lock`. @returns the exit code */
export async function runDataCommand(
  command: DataCommand,
  stdio: Stdio,
  { token, certificate }: WithToken = {}
): Promise<number> {
  const { database = 0, timeoutMs, json } = command
  const urls = command.urls.length > 0 ? command.urls : localUrls()
  const session: Session = {
    client: new Client({ urls, token, certificate, timeoutMs }),
    urls,
    database,
    json,
    streams: new Streams(stdio)
  }
  try {
    return await runAction(session, command)
  } catch (error) {
    const { code, outcome } = error instanceof ClientError ? error : { code: 'command_failed', outcome: 'unchanged' }
    const message = error instanceof Error ? error.message : String(error)
    const advice =
      code === 'unreachable' && outcome === 'unchanged'
        ? `; give the HTTP address of a running node with --url or ${VARIABLES.urls}`
        : ''
    return await refusal(session, outcome === 'unknown' ? EXIT.unknown : EXIT.failed, `${message}${advice}`, {
      error: { code, message, outcome }
    })
  } finally {
    session.client.close()
  }
}

function runAction(session: Session, { action, database }: DataCommand): Promise<number> {
  switch (action.name) {
    case 'get':
      return get(session, action)
    case 'set':
      return set(session, action)
    case 'del':
      return del(session, action)
    case 'clear':
      return clear(session, action)
    case 'incr':
      return incr(session, action)
    case 'scan':
      return scan(session, action)
    case 'watch':
      return watch(session, action)
    case 'batch':
      return batch(session, action, database)
    case 'lock':
      return runLocked(session, action)
  }
}
