import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { isIPv4 } from 'node:net'

const [A, TXT] = [1, 16]
const HEADER_BYTES = 12

/** A DNS server on UDP. Like most, it reorders the records for each response. */
export class NameServer {
  /** The DNS records by host name. An IPv4 address is served as an A record, and any other text as a TXT record. */
  readonly records = new Map<string, readonly string[]>()
  /** While true, queries get no response. */
  isDead = false
  /** The names queried so far. */
  readonly queriedNames: string[] = []
  readonly #socket = createSocket('udp4')

  static async make(address: string): Promise<NameServer> {
    const server = new NameServer()
    server.#socket.on('message', (query, from) => {
      const response = server.#respond(query)
      if (!server.isDead) server.#socket.send(response, from.port, from.address, () => {})
    })
    await once(server.#socket.bind(53, address), 'listening')
    return server
  }

  /** Builds the response to a query (RFC 1035, section 4.1). */
  #respond(query: Buffer): Buffer {
    const labels: string[] = []
    let at = HEADER_BYTES
    for (; query[at] !== 0; at += query[at]! + 1) labels.push(query.toString('latin1', at + 1, at + 1 + query[at]!))
    const name = labels.join('.').toLowerCase()
    const type = query.readUInt16BE(at + 1)
    const texts = (this.records.get(name) ?? []).filter((text) => type === (isIPv4(text) ? A : TXT))
    const turn = this.queriedNames.push(name) % Math.max(1, texts.length)
    const records = [...texts.slice(turn), ...texts.slice(0, turn)].map((text) => {
      const data = type === A ? text.split('.').map(Number) : [text.length, ...Buffer.from(text)]
      // The header of a DNS answer record: a pointer to the name in the question, the type, class IN, and a TTL of 0.
      return Buffer.from([0xc0, HEADER_BYTES, 0, type, 0, 1, 0, 0, 0, 0, 0, data.length, ...data])
    })
    const code = this.records.has(name) ? 0 : 3 // no such name
    const header = Buffer.from([query[0]!, query[1]!, 0x81, 0x80 + code, 0, 1, 0, records.length, 0, 0, 0, 0])
    return Buffer.concat([header, query.subarray(HEADER_BYTES, at + 5), ...records])
  }

  end(): void {
    this.#socket.close()
  }
}
