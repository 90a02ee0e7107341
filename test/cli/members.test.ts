import { parseCommandLine } from '../../src/cli/index.ts'
import { fetchMembersText, renderMembers } from '../../src/cli/commands/members.ts'
import { NodeClient } from '../../src/cli/requests/node-client.ts'
import { expect, suite } from '../harness.ts'
import { withStubServer } from './stub-server.ts'

const MEMBER = {
  name: 'node1',
  peer: '12D3KooWA',
  memberId: 1,
  health: 'alive',
  sinceMs: 65_000,
  generation: 3,
  incarnation: 2,
  multiaddrs: ['/ip4/127.0.0.1/tcp/9080'],
  http: 'http://127.0.0.1:8080',
  self: true,
  rttMs: null,
  localHealth: 0,
  response: 'given',
  version: '0.1.0',
  ready: true,
  freeSpace: 'ample',
  freeBytes: 3 * 2 ** 29,
  reached: true,
  relayed: [],
  leaving: false,
  revoked: false,
  replicas: null
} as const

const UNTOLD = {
  response: 'silent',
  version: null,
  ready: null,
  freeSpace: null,
  freeBytes: null,
  localHealth: null
} as const

const withResponse = (status: number, body: string, use: (url: string) => Promise<void>): Promise<void> =>
  withStubServer(() => [status, body], use)

async function errorOf(promise: Promise<unknown>): Promise<string> {
  try {
    await promise
  } catch (error) {
    return error instanceof Error ? error.message : String(error)
  }
  throw new Error('it went well')
}

suite('gokeydb members', ({ test }) => {
  test('takes a port, a host and port, a URL, or nothing', () => {
    const requests = [[], ['8081'], ['10.0.0.4:8080'], ['http://[::1]:80/']].map((words) =>
      parseCommandLine(['members', ...words], {})
    )
    expect.equal(
      requests,
      ['http://127.0.0.1:8080', 'http://127.0.0.1:8081', 'http://10.0.0.4:8080', 'http://[::1]'].map((url) => ({
        kind: 'members',
        urls: [url],
        json: false
      }))
    )
  })

  test('shows one aligned line per member, and says which values are unknown', () => {
    const other = {
      ...MEMBER,
      name: 'a-longer-name',
      peer: '',
      health: 'unknown',
      sinceMs: 90_000_000,
      multiaddrs: [],
      http: '',
      self: false,
      rttMs: 0.25,
      ...UNTOLD
    } as const
    expect.equal(renderMembers([MEMBER, other]).split('\n'), [
      'NAME           STATE    SINCE  VERSION  READY    DISK FREE  CLIENT ADDRESS  PEER ADDRESS',
      'node1 *        alive    1m5s   0.1.0    yes      1.5 GiB    127.0.0.1:8080  127.0.0.1:9080',
      'a-longer-name  unknown  1d1h   unknown  unknown  unknown    -               -',
      ''
    ])
  })

  test('shows the replica groups, if there are several', () => {
    const table = renderMembers([
      { ...MEMBER, group: 2 },
      { ...MEMBER, name: 'node2', self: false }
    ])
    expect.match(table, /^NAME +GROUP +STATE.*\nnode1 \* +2 +alive.*\nnode2 +- +alive/)
  })

  test('fits 100 columns with long names and addresses', () => {
    const host = 'gokeydb-0.gokeydb.default.svc.cluster.local'
    const long = {
      ...MEMBER,
      name: 'n'.repeat(64),
      http: `https://${host}:8080`,
      multiaddrs: [`/dns/${host}/tcp/9080`]
    }
    for (const line of renderMembers([long]).split('\n')) expect.ok(line.length <= 100, line)
  })

  test('a dead peer that is no longer a member is shown as gone', () => {
    expect.match(
      renderMembers([MEMBER, { ...MEMBER, name: 'node2', self: false, memberId: null, health: 'dead' }]),
      /^node2 +gone /m
    )
    expect.match(
      renderMembers([
        { ...MEMBER, memberId: null },
        { ...MEMBER, name: 'node2', self: false, memberId: null, health: 'dead' }
      ]),
      /^node2 +dead /m,
      'a node without a map does not know which peers are members'
    )
  })

  test('queries a node over HTTP', async () => {
    await withResponse(200, JSON.stringify({ members: [MEMBER] }), async (url) => {
      expect.match(await fetchMembersText(new NodeClient(url, 'members', [], {})), /^node1 \* +alive +1m5s/m)
    })
  })

  test('says which members were unresponsive or not queried, and whose disk is full, also as JSON', async () => {
    const other = { ...MEMBER, self: false }
    const members = [
      MEMBER,
      { ...other, name: 'b', ...UNTOLD },
      { ...other, name: 'c', freeSpace: 'none', freeBytes: 0, ready: false },
      { ...other, name: 'd', ...UNTOLD, response: 'not_queried' }
    ]
    const advice = [
      'b did not respond in time: it may be busy or lost',
      'the node skipped 1 of the members to save connections and time: run this command again to query more of them',
      'the disk of c is nearly full: free some space, or delete keys'
    ]
    await withStubServer(
      (request) => [200, request === 'GET /v1/members?verbose' ? { members } : {}],
      async (url) => {
        const text = await fetchMembersText(new NodeClient(url, 'members', [], {}))
        expect.match(text, /^c +alive +1m5s +0\.1\.0 +no +0 B \(full\) /m)
        expect.is(text.split('\n\n')[1], `${advice.join('\n')}\n`)
        expect.equal(JSON.parse(await fetchMembersText(new NodeClient(url, 'members', ['--json'], {}), true)), {
          members,
          advice
        })
      }
    )
  })

  test('names the member to restart once, if the cluster follows an older file, whether the queried node is ready or not', async () => {
    const check = { detail: 'restart a', cause: 'older_file' }
    for (const status of [{}, { reasons: ['redundancy: restart a'], failedChecks: [check] }]) {
      await withResponse(
        200,
        JSON.stringify({ members: [MEMBER], ...status, checks: [{ detail: 'running' }, check] }),
        async (url) => {
          expect.equal((await fetchMembersText(new NodeClient(url, 'members', [], {}))).match(/restart a|running/g), [
            'restart a'
          ])
        }
      )
    }
  })

  test('fails if there is no response, or if the response is not from a GoKeyDB node', async () => {
    await withResponse(200, '<html>', async (url) => {
      expect.match(
        await errorOf(fetchMembersText(new NodeClient(url, 'members', [], {}))),
        /does not respond like a GoKeyDB node \(HTTP 200\)/
      )
    })
    await withResponse(404, '{}', async (url) => {
      expect.match(await errorOf(fetchMembersText(new NodeClient(url, 'members', [], {}))), /HTTP 404/)
    })
    let gone = ''
    await withResponse(200, '', async (url) => {
      gone = url
    })
    expect.match(
      await errorOf(fetchMembersText(new NodeClient(gone, 'members', [], {}))),
      /no node responds at http:.*ECONNREFUSED.*gokeydb members HOST:PORT/
    )
  })
})
