import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import type { Socket } from 'node:net'
import { writeDirectly } from '../../../src/net/sockets/index.js'
import { expect, suite } from '../../harness.js'
import { eventually } from '../../process/processes.js'

async function pair(): Promise<{ client: Socket; accepted: Socket }> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1')
  const [accepted] = (await once(server, 'connection')) as [Socket]
  server.close()
  return { client, accepted }
}

suite('direct writes to sockets', ({ test }) => {
  for (const asBytes of [false, true])
    test(`${asBytes ? 'bytes go' : 'text goes'} past the stream until the kernel is full, and all arrives in order`, async () => {
      const { client, accepted } = await pair()
      const pieces: string[] = []
      let writtenCount = 0
      for (let queuedCount = 0; queuedCount < 3; queuedCount += Number(accepted.writableLength > 0)) {
        const piece = `${pieces.length}\xff`.repeat(9973)
        pieces.push(piece)
        writeDirectly(accepted, asBytes ? Buffer.from(piece, 'latin1') : piece, () => {
          writtenCount++
        })
        if (pieces.length === 1)
          expect.is(accepted.bytesWritten, 0, `Node.js ${process.version} has changed inside: each answer costs more`)
      }
      accepted.end()
      expect.ok(Buffer.concat(await client.toArray()).toString('latin1') === pieces.join(''))
      expect.ok(writtenCount >= 3 && writtenCount < pieces.length)
    })

  test('make the socket report a broken connection', async () => {
    const { client, accepted } = await pair()
    const errors: unknown[] = []
    accepted.pause().on('error', (error) => errors.push(error))
    client.resetAndDestroy()
    await eventually('the error is reported', () => {
      if (!accepted.destroyed) writeDirectly(accepted, 'a')
      return errors.length === 1
    })
  })
})
