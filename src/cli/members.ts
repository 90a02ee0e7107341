import { SETTINGS } from '../config/index.js'
import { adviceOf, isUnreachable } from './advice.js'
import { NodeClient, isObject } from './ask-node.js'
import { alignedText, durationText } from './text.js'

/** One member in `GET /v1/members`; a field that the asked node does not know is null. */
interface Member {
  readonly name: string
  readonly peer: string
  /** Null if the cluster map does not list this member. */
  readonly memberId?: number | null
  readonly leaving?: boolean
  readonly health: string
  readonly sinceMs: number
  readonly generation: number
  readonly incarnation: number
  readonly multiaddrs: readonly string[]
  readonly http: string
  readonly self: boolean
  readonly rttMs?: number | null
  readonly localHealth?: number | null
}

/** The address to query if none is given. It consists of the defaults of `network.bind_ip` and `network.port`. */
const ADDRESS_DEFAULT = `${SETTINGS['network.bind_ip'].default}:${SETTINGS['network.port'].default}`
const COLUMN_NAMES = ['NAME', 'STATE', 'SINCE', 'GEN.INC', 'RTT MS', 'HEALTH', 'HTTP', 'ADDRESS', 'PEER'] as const

/** Turns `HOST:PORT`, `PORT` or a URL into `http://HOST:PORT`. Returns undefined if the address is none of these. */
export function nodeUrl (address = ADDRESS_DEFAULT): string | undefined {
  const text = /^\d+$/.test(address) ? `http://127.0.0.1:${address}` : address.includes('://') ? address : `http://${address}`
  const url = URL.canParse(text) ? new URL(text) : undefined
  return url === undefined || url.protocol !== 'http:' || url.hostname === '' || url.pathname !== '/' ? undefined : url.origin
}

/**
 * Asks the node at `url` for the members and its status, and renders them as a table with advice below.
 * @throws {Error} if the node does not answer, or its answer is not that of a GoKeyDB node; the message says what to do
 */
export async function membersTable (url: string): Promise<string> {
  const node = new NodeClient(url, 'members')
  const members = await node.members<Member>()
  const { body } = await node.ask('/status')
  const advice = adviceOf(members, isObject(body) ? body : {}, url.replace('http://', ''))
  return `${renderMembers(members)}${advice.length === 0 ? '' : `\n${advice.join('\n')}\n`}`
}

/** Renders one line per member. The queried node comes first, and is marked with `*`. */
export function renderMembers (members: readonly Member[]): string {
  const isMapKnown = members.some(({ memberId }) => typeof memberId === 'number')
  const rows = members.map((member) => [
    `${member.name}${member.self ? ' *' : ''}`,
    isMapKnown && member.memberId === null && isUnreachable(member.health) ? 'gone' : member.health,
    durationText(member.sinceMs),
    `${member.generation}.${member.incarnation}`,
    typeof member.rttMs === 'number' ? member.rttMs.toFixed(1) : '-',
    typeof member.localHealth === 'number' ? String(member.localHealth) : '-',
    member.http === '' ? '-' : member.http.replace('http://', ''),
    member.multiaddrs[0] ?? '-',
    member.peer === '' ? '-' : member.peer
  ])
  return alignedText([COLUMN_NAMES, ...rows])
}
