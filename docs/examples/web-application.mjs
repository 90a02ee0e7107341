// A web application without a database server: its three instances are the cluster.
//
//   POST /login?user=NAME    begins a session, which every instance knows
//   POST /logout             deletes it
//   GET /                    greets the user, and counts the visit
import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { GoKeyDbError, open } from 'gokeydb'

const { DATA = './data', PORT = '3000', PEER_PORT = '9080', HOST = '127.0.0.1', JOIN, SECRET } = process.env
const SESSION_TTL_MS = 30 * 60_000

// All instances have the same options. The first three bootstrap the cluster, and any others join it.
const db = await open({ path: DATA, listen: `${HOST}:${PEER_PORT}`, join: JOIN?.split(','), expect: 3, secret: SECRET })
/** @type {import('gokeydb').Database<{ user: string | null }>} */
const sessions = db.json()

/**
 * @param {import('node:http').IncomingMessage} request
 * @param {import('node:http').ServerResponse} response
 */
async function handle(request, response) {
  const [path, query] = (request.url ?? '').split('?')
  const id = /\bsession=([\w-]{36})/.exec(request.headers.cookie ?? '')?.[1]
  switch (`${request.method} ${path}`) {
    case 'POST /login': {
      // A real application checks a password here.
      const user = new URLSearchParams(query).get('user')
      const newId = randomUUID()
      await sessions.set(`session:${newId}`, { user }, { ttl: SESSION_TTL_MS })
      response.setHeader('set-cookie', `session=${newId}; HttpOnly; SameSite=Lax`)
      return 'Welcome.\n'
    }
    case 'POST /logout':
      if (id !== undefined) await sessions.delete(`session:${id}`)
      return 'Goodbye.\n'
    case 'GET /': {
      const session = id === undefined ? undefined : await sessions.get(`session:${id}`)
      return `Hello, ${session?.user ?? 'stranger'}. This is visit ${await db.incr('visits')}.\n`
    }
    default:
      response.statusCode = 404
      return 'There is no such page.\n'
  }
}

const server = createServer(async (request, response) => {
  response.setHeader('content-type', 'text/plain; charset=utf-8')
  try {
    response.end(await handle(request, response))
  } catch (error) {
    console.error(error)
    response.writeHead(error instanceof GoKeyDbError ? 503 : 500).end('Please try again.\n')
  }
})
server.listen(Number(PORT), HOST, () => console.log(`serving on port ${PORT}`))

// Closing the database transfers leadership to the other nodes, so that they need no election.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => server.close(() => db.close()))
