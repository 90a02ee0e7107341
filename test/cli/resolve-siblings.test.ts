import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'
import { MIB, toClusterId, toEpoch } from '../../src/base/index.ts'
import type { Multiaddr } from '../../src/base/index.ts'
import { parseCommandLine, resolveSiblings, resolveStart } from '../../src/cli/index.ts'
import type { Options, StartSettings } from '../../src/cli/index.ts'
import { formatConfigError, formatInvite } from '../../src/config/index.ts'
import { identityFromSeed } from '../../src/net/transport/index.ts'
import { expect, suite } from '../harness.ts'
import { temporaryDirectory } from '../process/processes.ts'

const FILES: Readonly<Record<string, string>> = {
  'hosts.yaml': 'cluster: {nodes: 4}\nnetwork: {hosts: {a: 10.0.0.1, b: 10.0.0.2, b.2: 10.0.0.3}}',
  'groups.yaml': 'cluster: {nodes: 1, master_slaves: [{master: a, slaves: [b]}]}'
}

function readFile(path: string): string {
  if (FILES[path] === undefined) throw new Error('no such file')
  return FILES[path]
}

/** An unsigned invite to a cluster on another machine. */
function inviteWith(secret: string): string {
  const seed = new Uint8Array(32)
  const key = identityFromSeed(seed).peer
  const certificate = { key, issuer: key, expiresAtMs: 1, epoch: toEpoch(1), signature: new Uint8Array(64) }
  const multiaddrs = [`/ip4/10.0.0.1/tcp/9080/p2p/${key}` as Multiaddr]
  return formatInvite({ clusterId: toClusterId('0'.repeat(32)), multiaddrs, certificate, seed, secret })
}

interface Given {
  /** Files that the data directory has. */
  readonly stored?: readonly string[]
  readonly memoryMib?: number
}

/** The settings with which each node starts on a machine of four cores, or the error. */
function resolve(line: string, { stored = [], memoryMib = 8256 }: Given = {}): StartSettings[] | string {
  const root = temporaryDirectory()
  for (const path of stored.map((each) => join(root, each))) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, '')
  }
  const read = (args: readonly string[], env = {}): [Options, StartSettings] => {
    const { options } = parseCommandLine(args, env) as { options: Options }
    const result = resolveStart(options, readFile)
    if (!result.ok) throw new Error(result.errors.map(formatConfigError).join('\n'))
    return [options, result.settings]
  }
  const args = [...line.split(' ').filter(Boolean), `--data=${root}`]
  const result = resolveSiblings(...read(args), { args, coreCount: 4, memoryBytes: memoryMib * MIB, readFile })
  if (!result.ok) return result.errors.map(formatConfigError).join('\n')
  return result.nodes
    .map((node) => read(node.args, node.env)[1])
    .map((settings) => ({ ...settings, dataDirectory: relative(root, settings.dataDirectory) }))
}

function column<Key extends keyof StartSettings>(key: Key, line: string, given?: Given): Array<StartSettings[Key]> {
  const all = resolve(line, given)
  if (typeof all === 'string') throw new Error(all)
  return all.map((settings) => settings[key])
}

const errorOf = (line: string, given?: Given): string => {
  const result = resolve(line, given)
  return typeof result === 'string' ? result : 'no error'
}

suite('the nodes of --nodes', ({ test }) => {
  test('get numbered names and directories, and consecutive ports', () => {
    const line = '--nodes 2 --name a --redis-port 0 --announce /dns4/db/tcp/7000 --client-address db:80'
    expect.equal(column('name', line), ['a', 'a.2'])
    expect.equal(column('dataDirectory', line), ['1', '2'])
    expect.equal(column('httpPort', line), [8080, 8081])
    expect.equal(column('redisPort', line), [0, 0])
    expect.equal(column('listen', line).flat(), ['/ip4/127.0.0.1/tcp/9080', '/ip4/127.0.0.1/tcp/9081'])
    expect.equal(column('announce', line).flat(), ['/dns4/db/tcp/7000', '/dns4/db/tcp/7001'])
    expect.equal(column('clientAddress', line)[1], { host: 'db', port: 81 })
  })

  test('bootstrap only with all nodes of the expected machines, and never if they are told to join', () => {
    expect.equal(column('expectedCount', '--nodes 2'), [2, 2])
    expect.equal(column('join', '--nodes 2 --bind 0.0.0.0')[1], ['/ip4/127.0.0.1/tcp/9080'])
    expect.equal(column('expectedCount', '--nodes 2 --expect 3 --join db:9080'), [6, 6])
    expect.equal(column('expectedCount', '--nodes 2 --join db:9080'), [undefined, undefined])
  })

  test("with a file, are that file's node and others that join its cluster", () => {
    const line = '--nodes 2 -config=hosts.yaml -node=a'
    expect.equal(column('dataDirectory', line), ['a', 'a.2'])
    expect.equal(column('announce', line).flat(), ['/ip4/10.0.0.1/tcp/9080', '/ip4/10.0.0.1/tcp/9081'])
    expect.equal(column('signature', line).map(Boolean), [true, false])
    expect.is(column('join', line)[1]?.length, 3)
    expect.match(errorOf('--nodes 2 -config=groups.yaml -node=a'), /contradicts cluster\.master_slaves/)
  })

  test('take an invite each, unless they have run before', () => {
    const [a, b] = ['a', 'b'].map(inviteWith)
    expect.equal(column('secret', `join ${a},${b} --nodes 2`), ['a', 'b'])
    expect.equal(column('secret', `join ${b} --nodes 2`, { stored: ['1/identity.key'] }), [undefined, 'b'])
    expect.match(errorOf(`join ${a} --nodes 2`), /needs an invite for each new node/)
  })

  test('share the memory, unless each is given its own', () => {
    expect.equal(column('memoryBytes', '--nodes 2'), [4096 * MIB, 4096 * MIB])
    expect.equal(column('memoryBytes', '--nodes 2 --memory 1GiB'), [1024 * MIB, 1024 * MIB])
  })

  test('with auto, are as many as the cores and the memory allow, and as the directory has', () => {
    const count = (given: Given, flags = ''): number => column('name', `--nodes auto ${flags}`, given).length
    expect.equal(
      [count({}), count({ memoryMib: 1100 }), count({ memoryMib: 400 }), count({ stored: ['6/identity.key'] })],
      [4, 2, 1, 6]
    )
    expect.equal([count({}, '--memory 4GiB'), count({}, '--memory unlimited')], [2, 4])
  })

  test('never leave a stored node behind', () => {
    const stored = ['1/identity.key', '3/identity.key']
    for (const line of ['', '--nodes 2']) expect.match(errorOf(line, { stored }), /^--nodes: must be at least 3/)
    expect.match(errorOf('-config=hosts.yaml -node=a', { stored: ['a.2/identity.key'] }), /must be at least 2/)
    expect.match(errorOf('--nodes 2', { stored: ['identity.key'] }), /holds a single node/)
  })

  test('do not keep a single node from starting beside other directories', () => {
    expect.equal(resolve('', { stored: ['identity.key', '1/identity.key'] }), [])
    expect.equal(resolve('', { stored: ['node1/identity.key', '2027/notes'] }), [])
    expect.equal(resolve('-config=hosts.yaml -node=b', { stored: ['a.2/identity.key', 'b.2/identity.key'] }), [])
  })

  test('are rejected if they cannot run together', () => {
    for (const [line, error] of [
      ['--nodes 0', /must be auto, or an integer/],
      ['--nodes many', /must be auto, or an integer/],
      ['--nodes 2 --redis-port 8081', /8081 is used twice/],
      ['--nodes 2 --port 65535', /65536 is too high/],
      ['--nodes 2 --listen /ip4/127.0.0.1/tcp/0', /peer port other than 0/],
      [`--nodes 2 --name ${'a'.repeat(64)}`, /too long/],
      ['--nodes 40 --expect 3', /would wait for 120 nodes/]
    ] as const)
      expect.match(errorOf(line), error)
  })
})
