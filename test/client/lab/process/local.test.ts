import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { openApiDocument } from '../../../../src/server/http/declaration/openapi.ts'
import { labRoutes } from '../../../../src/server/http/routes/lab.ts'
import { keyProofs } from '../../../../src/app/key-proof.ts'
import type { CheckReport, LabReport } from '../../../../src/ports/index.ts'
import { expect, suite } from '../../../harness.ts'
import { startLocal } from '../../../support/local-cluster.ts'
import {
  sendHttp,
  eventually,
  freePorts,
  json,
  NodeProcess,
  setKey,
  temporaryDirectory,
  retryUntilOk
} from '../../../process/processes.ts'

const { components } = openApiDocument(labRoutes) as { components: { schemas: Record<string, object> } }
const isDocumented = new Ajv2020().compile(
  JSON.parse(JSON.stringify(components.schemas['Lab']), (_name, value: unknown) =>
    typeof value === 'object' && value !== null && 'properties' in value
      ? { additionalProperties: false, ...value }
      : value
  ) as object
)

async function lab(url: string, request: string, headers: Readonly<Record<string, string>> = {}): Promise<LabReport> {
  const [method = '', path = ''] = request.split(' ')
  const { status, body } = await sendHttp(url, method, `/v1/lab${path}`, undefined, headers)
  expect.is(status, 200, body)
  const report = JSON.parse(body) as LabReport
  expect.ok(isDocumented(JSON.parse(body)), JSON.stringify(isDocumented.errors))
  return report
}

const isClosed = (url: string): Promise<boolean> =>
  sendHttp(url, 'GET', '/livez').then(
    () => false,
    (error: unknown) => (error as NodeJS.ErrnoException).code === 'ECONNREFUSED'
  )
const isSilent = (url: string): Promise<boolean> =>
  fetch(`${url}/livez`, { signal: AbortSignal.timeout(300) }).then(
    () => false,
    (error: unknown) => (error as Error).name === 'TimeoutError'
  )

suite('the lab of a real "gokeydb local"', ({ test }) => {
  test('keeps the guarantees through each fault, notices deleted keys, and leaves no frozen orphan', async () => {
    const {
      urls: [first, second = '', third = ''],
      supervisor
    } = await startLocal(3, 2)
    const check = async (): Promise<CheckReport> => (await lab(second, 'GET')).check!
    const waitForProgress = async (): Promise<void> => {
      const before = (await check()).acknowledged
      await eventually('writes are acknowledged', async () => (await check()).acknowledged > before + 10)
    }
    await setKey(second, 'mine', 'untouched')
    await lab(second, 'POST /check')
    await waitForProgress()

    await lab(second, 'POST /faults?kind=cut&node=node1')
    await eventually(
      'the isolated node rejects writes',
      async () => (await setKey(first, 'cut', 'x', '?timeout=200')).status === 503
    )
    await waitForProgress()
    await lab(second, 'POST /repair?node=node1')
    await retryUntilOk('it takes writes again', () => setKey(first, 'mine', 'untouched', '?timeout=500'))

    await lab(second, 'POST /faults?kind=kill&node=node3')
    await eventually('the killed node is gone', () => isClosed(third))
    await waitForProgress()
    await lab(second, 'POST /repair')
    await retryUntilOk('it is back', () => setKey(third, 'mine', 'untouched', '?timeout=500'))

    await lab(second, 'DELETE /check')
    await eventually('the check has stopped', async () => (await check()).state === 'stopped')
    const { violations, acknowledged, foundAgain, reads, unverified } = await check()
    expect.equal(
      [violations, foundAgain, unverified, reads > 0],
      [{ lost: 0, stale: 0, phantom: 0 }, acknowledged, 0, true]
    )
    expect.ok((await lab(second, 'GET')).faults.every(({ pauseMs }) => pauseMs !== null))
    expect.equal(
      ((await json(second, '/v1/kv')) as { keys: Array<{ key: string }> }).keys
        .map(({ key }) => key)
        .filter((key) => key !== 'cut'),
      ['mine']
    )
    expect.match(
      (await sendHttp(second, 'GET', '/v1/lab/scenario')).body,
      /partitions: 2\ngroups: \[\[node1, node2, node3\]\][^]*isolate: node1[^]*crash: \{node: node3/
    )
    expect.not.match(supervisor.err, 'was killed')

    await lab(second, 'POST /check')
    await waitForProgress()
    await sendHttp(second, 'DELETE', '/v1/kv?prefix=gokeydb-lab:')
    await lab(second, 'DELETE /check')
    await eventually('the deleted keys count as lost', async () => (await check()).violations.lost > 0)

    await lab(second, 'POST /faults?kind=freeze&node=node1')
    await eventually('the frozen node is silent', () => isSilent(first))
    await supervisor.kill()
    for (const url of [first, second, third]) await eventually(`${url} has stopped`, () => isClosed(url))
  })

  test('needs an administrator, brings its only node back at the same port, and stops cleanly while that is frozen', async () => {
    const directory = temporaryDirectory()
    const network = { port: 0, p2p_port: await freePorts(1), require_token: true }
    writeFileSync(
      join(directory, 'c.yaml'),
      JSON.stringify({ cluster: { nodes: 1 }, storage: { path: directory }, network })
    )
    const supervisor = new NodeProcess(['local', '--config', join(directory, 'c.yaml')])
    const { http: url } = await supervisor.ready()
    const admin = { authorization: `Bearer ${(await keyProofs(join(directory, 'node1')))()}` }
    const made = await fetch(`${url}/v1/tokens`, {
      method: 'POST',
      headers: { ...admin, 'content-type': 'application/json' },
      body: '{"name":"writer","write":["*"]}'
    })
    const writer = { authorization: `Bearer ${((await made.json()) as { token: string }).token}` }
    expect.is(
      (await sendHttp(url, 'GET', '/v1/lab', undefined, writer)).body,
      '{"available":false,"reason":"needs_admin"}'
    )
    for (const [method, path] of [
      ['POST', 'faults?kind=kill&node=node1'],
      ['DELETE', 'faults'],
      ['POST', 'repair'],
      ['POST', 'check'],
      ['DELETE', 'check'],
      ['GET', 'scenario']
    ] as const) {
      expect.is((await sendHttp(url, method, `/v1/lab/${path}`, undefined, writer)).status, 403, path)
    }

    await lab(url, 'POST /check', admin)
    await eventually('the check writes', async () => ((await lab(url, 'GET', admin)).check?.acknowledged ?? 0) > 0)
    await lab(url, 'POST /faults?kind=kill&node=node1&seconds=0.3', admin)
    await eventually('it is ready a second time', () => supervisor.out.split(`ready node1 ${url} `).length === 3)
    await lab(url, 'POST /faults?kind=freeze&node=node1&seconds=600', admin)
    await eventually('it is silent', () => isSilent(url))
    supervisor.signal('SIGINT')
    expect.equal(await supervisor.exited, { code: 0, signal: null })
    expect.not.match(supervisor.err, /killed|stopped/)
  })
})
