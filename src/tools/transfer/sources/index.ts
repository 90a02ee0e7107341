/** The sources of an import: a file in this folder and a row here for each. Only the one in use is loaded. */
import { stat } from 'node:fs/promises'
import { endpointText, orElse } from '../../../base/index.ts'
import { applyQuery } from './redis-query.ts'
import type { Batches, Server, SourceOptions } from './source.ts'

interface ServerKind {
  /** The source's URL schemes. An appended `s` means TLS. */
  readonly schemes: readonly string[]
  readonly portDefault: number
  /** Whether `/N` at the end of the address names one of its databases. */
  readonly hasDatabases: boolean
  /** Undefined if the address cannot have a query. */
  readonly applyQuery?: typeof applyQuery
  load(): Promise<{ read(server: Server, options: SourceOptions): Batches }>
}

const SERVER_KINDS: readonly ServerKind[] = [
  { schemes: ['redis', 'valkey'], portDefault: 6379, hasDatabases: true, applyQuery, load: () => import('./redis.ts') },
  { schemes: ['etcd'], portDefault: 2379, hasDatabases: false, load: () => import('./etcd.ts') }
]

export interface Source {
  /** The source's name for messages, without any password. */
  readonly name: string
  /** Whether the source is a server from which all databases are imported, not just one. */
  readonly hasManyDatabases: boolean
  readonly isTls: boolean
  /** The files of the CA, the client certificate and its key, as far as the address names them. */
  readonly tlsPaths?: ReadonlyArray<string | undefined>
  read(options: SourceOptions): Batches
}

/**
 * Parses a source without opening it.
 * @param text an address, a path, or `-` for stdin
 * @param password used if the address has none
 * @returns the source, or what is wrong with the text. The message does not quote the text
 */
export function parseSource(text: string, password = ''): Source | string {
  const [, scheme] = /^([a-z][a-z\d+.-]+):\//i.exec(text) ?? []
  return scheme === undefined ? pathSource(text) : serverSource(text, scheme.toLowerCase(), password)
}

function serverSource(text: string, scheme: string, passwordDefault: string): Source | string {
  const kind = SERVER_KINDS.find(({ schemes }) => schemes.some((each) => scheme === each || scheme === `${each}s`))
  if (kind === undefined) {
    const known = SERVER_KINDS.flatMap(({ schemes }) => schemes.map((each) => `${each}://, ${each}s://`))
    return `is no address that can be read; those begin with ${known.join(', ')}. For a file with such a name, write ./ before it`
  }
  const wrong = `must be ${scheme}://[USER:PASSWORD@]HOST[:PORT]${kind.hasDatabases ? '[/DATABASE][?QUERY]' : ''}; in a password, write / ? # % @ as %2F %3F %23 %25 %40`
  if (!URL.canParse(text)) return wrong
  const url = new URL(text)
  const path = (kind.hasDatabases ? /^(?:\/(\d{1,9})?)?$/ : /^\/?$/).exec(url.pathname)
  const decode = (part: string): string | undefined => orElse(undefined, () => decodeURIComponent(part))
  const [user, password] = [decode(url.username), decode(url.password)]
  // An `@` after a `?` may end a password, whose beginning would then be taken for the host, and printed.
  const isAmbiguous = (kind.applyQuery ? /#|\?.*@/s : /[?#]/).test(text)
  if (path === null || url.hostname === '' || isAmbiguous || user === undefined || password === undefined) return wrong
  const named: Server = {
    host: url.hostname.replace(/^\[|]$/g, ''),
    port: url.port === '' ? kind.portDefault : Number(url.port),
    isTls: !kind.schemes.includes(scheme),
    user,
    password,
    database: path[1] === undefined ? undefined : Number(path[1])
  }
  const applied = kind.applyQuery?.(named, url.searchParams) ?? { server: named, tlsPaths: [] }
  if (typeof applied === 'string') return applied
  const server = { ...applied.server, password: applied.server.password || passwordDefault }
  return {
    name: `${scheme}${server.isTls === named.isTls ? '' : 's'}://${endpointText(server)}${server.database === undefined ? '' : `/${server.database}`}`,
    hasManyDatabases: kind.hasDatabases && server.database === undefined,
    isTls: server.isTls,
    tlsPaths: applied.tlsPaths,
    async *read(options) {
      yield* (await kind.load()).read(server, options)
    }
  }
}

function pathSource(path: string): Source {
  return {
    // Mask any password: a server address given without a URL scheme is treated as a path, and so ends up here.
    name: path === '-' ? 'stdin' : path.replace(/:.*@/s, ':…@').replace(/\?.*=.*/s, '?…'),
    hasManyDatabases: false,
    isTls: false,
    async *read(options) {
      const isDirectory = path !== '-' && (await stat(path).catch(rejectPath)).isDirectory()
      const reader = await (isDirectory ? import('./level.ts') : import('./lines.ts'))
      yield* reader.read(path, options)
    }
  }
}

/** Unlike the system's message, this omits the path, which may be an address with a password. */
function rejectPath(error: unknown): never {
  const { code } = error as NodeJS.ErrnoException
  throw new Error(
    code === 'ENOENT'
      ? "there is no such file or directory; a server's address begins with redis:// or etcd://"
      : `it cannot be opened (${code})`
  )
}
