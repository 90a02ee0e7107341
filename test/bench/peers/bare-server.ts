/**
 * The least that an HTTP request can cost in Node.js: a fixed answer to whatever arrives. Tells its parent the port.
 */
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'

const ANSWER = Buffer.from(`HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n${'v'.repeat(100)}`)

const server = createServer({ noDelay: true }, (socket) => {
  socket.on('data', () => socket.write(ANSWER)).on('error', () => socket.destroy())
})
server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port))
