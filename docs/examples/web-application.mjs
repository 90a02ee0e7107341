// A web application without a database server: its three instances are the cluster.
//
//   POST /login?user=NAME    begins a session, which every instance knows
//   POST /logout             deletes it
//   GET /                    greets the user, and counts the visit
//   GET /search              allows each client 600 requests in ten minutes
//   GET /health, /metrics    for a load balancer and for Prometheus
import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { GoKeyDbError, open } from 'gokeydb'

const { DATA = './data', PORT = '3000', PEER_PORT = '9080', HOST = '127.0.0.1', JOIN, SECRET } = process.env
const SESSION_TTL_MS = 30 * 60_000

// All instances have the same options. The first three bootstrap the cluster, and any others join it.
const db = await open({ path: DATA, listen: `${HOST}:${PEER_PORT}`, join: JOIN?.split(','), expect: 3, secret: SECRET })
/** @type {import('gokeydb').Database<{ user: string | null }>} */
const sessions = db.prefix('session:').json()
const limits = db.prefix('limit:')

// A supervisor restarts an instance whose node has crashed.
void db.closed.then((error) => error && process.exit(1))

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
      await sessions.set(newId, { user }, { ttl: SESSION_TTL_MS })
      response.setHeader('set-cookie', `session=${newId}; HttpOnly; SameSite=Lax`)
      return 'Welcome.\n'
    }
    case 'POST /logout':
      if (id !== undefined) await sessions.delete(id)
      return 'Goodbye.\n'
    case 'GET /': {
      const session = id === undefined ? undefined : await sessions.get(id)
      return `Hello, ${session?.user ?? 'stranger'}. This is visit ${await db.incr('visits')}.\n`
    }
    case 'GET /search': {
      const { allowed, resetIn } = await limits.rateLimit(request.socket.remoteAddress ?? '', {
        limit: 600,
        window: 600_000
      })
      if (allowed) return 'Nothing was found.\n'
      response.writeHead(429, { 'retry-after': String(Math.ceil(resetIn / 1000)) })
      return 'Too many requests.\n'
    }
    case 'GET /health': {
      const { status, summary } = await db.health()
      response.statusCode = status === 'critical' ? 503 : 200
      return `${status}: ${summary}\n`
    }
    case 'GET /metrics':
      return db.metrics()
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
