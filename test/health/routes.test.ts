import { type IncomingMessage, get } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterState } from '../../src/ports/index.ts'
import { expect, suite } from '../harness.ts'
import { withFixture } from '../server/http/fixture.ts'
import { startRealNode } from '../server/http/real-node.ts'
import { sendHttp, eventually, json } from '../process/processes.ts'
import { healthyState, withMembers, withPartition } from './states.ts'
import { OverviewStreamReader } from './stream-reader.ts'

suite('/v1/overview and /v1/health', ({ test }) => {
  test('send an event at once and after each change, and otherwise only keep-alives', () =>
    withFixture({}, async ({ node, url }) => {
      node.state = healthyState(3, 4)
      const reader = new OverviewStreamReader(url)
      await reader.until('the first event', ({ health }) => health.status === 'ok')
      await eventually('a sign of life', () => reader.text.includes(': alive\n\n'))
      expect.is(reader.seen.length, 1)
      node.state = withMembers(node.state, 'n2', { running: false })
      const { atMs: _atMs, ...event } = await reader.until('the change', ({ health }) => health.status === 'warning')
      expect.equal(await json(url, '/v1/overview'), event)
      expect.equal(await json(url, '/v1/health'), event.health)
      reader.close()
    }))

  test('poll the node once for all readers, and not at all without one', () =>
    withFixture({}, async ({ node, url }) => {
      let looks = 0
      node.clusterState = () => ({ ...healthyState(3, 4), epoch: ++looks })
      const readers = Array.from({ length: 10 }, () => new OverviewStreamReader(url))
      const fromEpoch = Math.max(
        ...(await Promise.all(readers.map(async (reader) => (await reader.until('an event', () => true)).epoch)))
      )
      for (const reader of readers) await reader.until('more events', ({ epoch }) => epoch > fromEpoch + 2)
      for (const { seen } of readers)
        expect.ok(
          seen.some(({ epoch }) => epoch === fromEpoch + 1),
          'every reader gets the result of the same look'
        )
      for (const reader of readers) reader.close()
      await eventually('the looks have stopped', async () => {
        const before = looks
        await sleep(350)
        return looks === before
      })
    }))

  test('wait for the end of an election before they give a single response', () =>
    withFixture({}, async ({ node, url }) => {
      let looks = 0
      node.clusterState = () => withPartition(healthyState(3, 1), 0, { master: ++looks < 5 ? undefined : 'n1' })
      expect.match((await sendHttp(url, 'GET', '/v1/overview')).body, '"master":"n1"')
    }))

  test("learn a new partition's master from a report that first arrived before the partition", () =>
    withFixture({}, async ({ node, url }) => {
      const seenFromAfar = (count: number): ClusterState => {
        const state = healthyState(3, count)
        return {
          ...state,
          epoch: count,
          hearsMasters: false,
          partitions: state.partitions.map((partition) => ({ ...partition, master: undefined, term: undefined }))
        }
      }
      node.state = seenFromAfar(1)
      const split = seenFromAfar(2)
      node.masters = () => {
        node.state = split
        return [0, 1].map((id) => ({ id, master: 'n1', term: 1, arriving: [] }))
      }
      expect.match((await sendHttp(url, 'GET', '/v1/health')).body, 'Healthy: 3 nodes, 2 partitions')
    }))

  test('skip snapshots for a reader that does not read, and then send it the newest', () =>
    withFixture({}, async ({ node, url }) => {
      const state = healthyState(1, 1)
      // Give each member a 3 MB address, so that the responses quickly fill the kernel's socket buffers.
      const members = state.members.map((member) => ({ ...member, http: 'x'.repeat(3_000_000) }))
      let looks = 0
      node.clusterState = () => ({ ...state, members, epoch: Math.min(++looks, 14) })
      const response = await new Promise<IncomingMessage>((resolve) => {
        get(`${url}/v1/overview`, { agent: false, headers: { accept: 'text/event-stream' } }, resolve)
      })
      await eventually('the last edition is made', () => looks > 14)
      let text = ''
      for await (const more of response.setEncoding('latin1')) {
        text += (more as string).replaceAll(/x{2,}/g, '')
        if (text.includes('"epoch":14')) break
      }
      expect.ok(text.split('data: ').length < 10, text.match(/"epoch":\d+/g)?.join())
    }))

  test('end a stream with the reason when the server drains', () =>
    withFixture({}, async ({ node, url, server }) => {
      node.state = healthyState(1, 1)
      const reader = new OverviewStreamReader(url)
      await reader.until('the first event', () => true)
      server.drain()
      await eventually('the stream has ended', () => reader.isEnded)
      expect.match(reader.text, /event: ended\ndata: .*"stopping"/)
    }))

  test('respond with 503, and log it, if the state cannot be read', () =>
    withFixture({}, async ({ node, url, log }) => {
      node.clusterState = () => {
        throw new Error('planted')
      }
      expect.is((await sendHttp(url, 'GET', '/v1/health')).status, 503)
      expect.match(JSON.stringify(log), 'planted')
    }))

  test('report a lone node as healthy, serve any token, and end its stream when the token is revoked', async () => {
    const node = await startRealNode('solo', '--partitions', '2')
    try {
      const made = await fetch(`${node.http}/v1/tokens`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: '{"name":"t","read":["a*"]}'
      })
      const reader = new OverviewStreamReader(node.http, {
        authorization: `Bearer ${((await made.json()) as { token: string }).token}`
      })
      await reader.until('the cluster is healthy', ({ health }) => health.summary === 'Healthy: 1 node, 2 partitions.')
      await sendHttp(node.http, 'DELETE', '/v1/tokens?name=t')
      await eventually('the stream has ended', () => reader.isEnded)
      expect.match(reader.text, /event: ended\ndata: .*token/)
    } finally {
      await node.stop()
    }
  })
})
