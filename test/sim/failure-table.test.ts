import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { failureJob, runJob } from '../../sim/cli/jobs.ts'
import { formatScenarioResults } from '../../sim/cli/scenario-output.ts'
import {
  buildRow,
  fetchLayout,
  formatRows,
  planFailures,
  readLayout,
  withZones
} from '../../sim/failure-table/index.ts'
import type { Layout } from '../../sim/failure-table/index.ts'
import { expect, suite } from '../harness.ts'
import { temporaryDirectory } from '../process/processes.ts'
import { read } from './scenario-text.ts'

function layoutOf(config: string): Layout {
  const file = join(temporaryDirectory(), 'config.yaml')
  writeFileSync(file, config)
  return readLayout(file)
}

const group = (...slaves: string[]): string =>
  `cluster: {nodes: 1, master_slaves: [{master: a, slaves: [${slaves.join()}]}]}`

async function rowsOf(layout: Layout, ...ids: string[]) {
  const failures = await planFailures(layout, '1')
  const rows = []
  for (const id of ids) {
    const failure = failures.find((each) => each.id === id)!
    const { impact, violations } = await runJob(failureJob(failure, '1'), { trace: false })
    expect.equal(violations, [], id)
    rows.push(buildRow(layout, failure, [impact!]))
  }
  return rows
}

/** Runs `use` with the address of a server that gives this response. */
async function withServer<Result>(status: number, body: string, use: (port: string) => Promise<Result>) {
  const server = createServer((request, response) => {
    response.writeHead(request.headers.authorization === 'Bearer t' ? status : 401).end(body)
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  try {
    return await use(String((server.address() as AddressInfo).port))
  } finally {
    server.close()
  }
}

suite('the table of failures', ({ test }) => {
  test('shows that two nodes stop with either', async () => {
    const layout = layoutOf(group('b'))
    const rows = await rowsOf(layout, 'a-killed', 'b-killed', 'a-lost')
    for (const { id, writes, keysAffected, hasLostWrites } of rows)
      expect.equal([writes.median.needsRepair, keysAffected, hasLostWrites], [true, 1, false], id)
    expect.match(formatRows(layout, rows, 1).join('\n'), /killed +until repair +until repair +100% +nothing +b$/m)
  })

  test('shows that three nodes in two zones survive only the smaller zone', async () => {
    const layout = withZones(layoutOf('cluster: {nodes: 1}\nnetwork: {hosts: {a: h1, b: h2, c: h3}}'), ['x', 'x', 'y'])
    const rows = await rowsOf(layout, 'zone-x', 'zone-y')
    expect.equal(
      rows.map(({ writes }) => writes.median.needsRepair),
      [true, false]
    )
  })

  test('shows that a partition with one replica loses its writes with the disk, and no others', async () => {
    const layout = layoutOf('cluster: {nodes: 2, replicas: 1}\nnetwork: {hosts: {a: h1, b: h2, c: h3}}')
    const rows = await rowsOf(layout, 'a-lost', 'a-without-power')
    expect.equal(
      rows.map(({ hasLostWrites, keysAffected }) => [hasLostWrites, keysAffected]),
      [
        [true, 0.5],
        [false, 0.5]
      ]
    )
  })

  test('shows that a single node loses its writes with its disk', async () => {
    const [row] = await rowsOf(layoutOf(group()), 'a-lost')
    expect.ok(row!.hasLostWrites)
  })

  test("has rows that, as scenarios, report a loss too, and a broken bound at the scenario's end", async () => {
    const row = (await planFailures(layoutOf(group()), '1')).find(({ id }) => id === 'a-lost')!
    const source = `${row.source}expect: {outage-max: 1s}`
    const result = await runJob(failureJob({ ...row, source }, '1'), { trace: false })
    expect.match(formatScenarioResults(read(source), [result]), 'Acknowledged writes were lost.')
    expect.match(result.violations[0]!, 'at 13000 ms: outage-max')
  })

  test("uses the file's tuning, and names whose clients are cut off", async () => {
    const [row] = await rowsOf(
      layoutOf(`${group('b', 'c')}\ntuning: {election_timeout_ms: 200, heartbeat_ms: 50}`),
      'a-isolated'
    )
    expect.ok(row!.writes.median.ms > 100 && row!.writes.median.ms < 900, JSON.stringify(row))
    expect.equal(row!.cutOff, ['a'])
  })

  test('takes a file whose times are longer than a scenario allows', async () => {
    const times = ['dead_remembered', 'replace_after', 'split_after', 'scrub_interval'].map(
      (key) => `${key}_ms: 604800000`
    )
    const [first] = await planFailures(layoutOf(`${group()}\ntuning: {${times.join(', ')}}`), '1')
    expect.is(read(first!.source).tuning.replaceAfterMs, 86_400_000)
  })

  test('has a row for each machine with several nodes, as a scenario file', async () => {
    const failures = await planFailures(layoutOf(`${group('b', 'c')}\nnetwork: {hosts: {a: h1, b: h2, c: h2}}`), '1')
    const machines = failures.filter(({ id }) => id.startsWith('machine'))
    expect.equal(
      machines.map(({ source }) => Object.values(read(source).zones).map(({ machine }) => machine)),
      [['a', 'b', 'b']]
    )
  })

  test('takes the layout of a running cluster', async () => {
    const members = ['a', 'b', 'c'].map((name, i) => ({ name, zone: `z${i}`, machine: 'one' }))
    const partitions = ['ab', 'cb', 'ab', 'cb'].map((names) => ({ replicas: names.split('') }))
    const layout = await withServer(200, JSON.stringify({ members, partitions }), (port) => fetchLayout(port, 't'))
    expect.equal(
      [layout.partitions, layout.groups?.join(' '), layout.nodes.map(({ zone, machine }) => `${zone} ${machine}`)],
      [4, 'a,b c,b', ['z0 undefined', 'z1 undefined', 'z2 undefined']]
    )
  })

  test('says why it cannot read or simulate a cluster', async () => {
    const messageOf = async (attempt: () => unknown): Promise<string> => Promise.try(attempt).then(() => '', String)
    const fetched = (body: string, token?: string) =>
      messageOf(() => withServer(200, body, (at) => fetchLayout(at, token)))
    expect.match(await fetched('{}'), 'set GOKEYDB_TOKEN')
    expect.match(await fetched('<html>', 't'), 'is it a GoKeyDB node?')
    expect.match(await messageOf(() => layoutOf('cluster: {nodes: 3}')), /config.yaml:1:\d+: /)
    expect.match(await messageOf(() => withZones(layoutOf(group('b')), ['x'])), 'one zone for each of a, b')
    expect.match(await messageOf(() => planFailures(layoutOf('cluster: {nodes: 32}'), '1')), 'from 1 to 16')
  })
})
