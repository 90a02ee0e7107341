import { execSync } from 'node:child_process'
import { chmodSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isOpenToOthers } from '../../src/base/index.ts'
import { type Machine, parseCommandLine, writeSelfSigned } from '../../src/cli/index.ts'
import { runDoctor } from '../../src/cli/commands/doctor.ts'
import { thisMachine } from '../../src/app/examined-machine.ts'
import { openNodeDisk } from '../../src/disk/level/index.ts'
import { expect, suite } from '../harness.ts'
import { skipWithout } from '../platform.ts'
import { freePorts, temporaryDirectory } from '../process/processes.ts'
import { put, write } from '../disk/level/conformance.ts'
import { addressOf, startTestNode, stopTestNodes } from '../net/transport/transport-helpers.ts'
import { withStubServer } from './stub-server.ts'

const real = thisMachine(() => Promise.resolve({}))
const DISK = {
  exists: false,
  holder: undefined,
  isLost: false,
  log: undefined,
  isKeyExposed: false,
  exposed: [],
  availableBytes: 5e10,
  capacityBytes: 1e11,
  reserveBytes: 1e9,
  fileSystem: undefined,
  syncMs: [1]
}
const withDisk = (change: object): Partial<Machine> => ({ examine: () => Promise.resolve({ ...DISK, ...change }) })

/**
 * Runs `gokeydb doctor`. Returns the exit code and the codes of the errors, except for that of NTP, which depends on
 * the machine.
 */
async function errorsOf(
  flags: readonly string[],
  machine: Partial<Machine> = withDisk({}),
  environment = {}
): Promise<string> {
  const command = parseCommandLine(['doctor', '--json', ...flags], environment)
  if (command.kind !== 'doctor') throw new Error(JSON.stringify(command))
  const { text, code } = await runDoctor(command, {
    ...real,
    runtimeVersion: '26.15.1',
    descriptorsMax: 65_536,
    containerBytes: Infinity,
    ...machine
  })
  const { checks, status } = JSON.parse(text) as {
    status: string
    checks: Array<{ code: string; severity: string; next: string }>
  }
  expect.is(status, ['ok', 'warning', 'critical'][code])
  const errors = checks.filter(
    ({ severity, code }) => ['warning', 'critical'].includes(severity) && code !== 'clock_unsynchronized'
  )
  expect.ok(
    errors.every(({ next }) => next !== ''),
    'each finding says what to do'
  )
  return errors.map(({ severity, code }) => `${severity} ${code}`).join(', ')
}

const ANY_PORTS = ['--port', '0', '--listen', '/ip4/127.0.0.1/tcp/0']

suite('gokeydb doctor, before a node starts', ({ test }) => {
  test('finds nothing if the setup is healthy', async () => {
    expect.is(await errorsOf(ANY_PORTS), '')
  })

  test('rejects a Node.js that is too old', async () => {
    const on = (runtimeVersion: string): Promise<string> => errorsOf(ANY_PORTS, { ...withDisk({}), runtimeVersion })
    expect.equal([await on('26.10.0'), await on('26.15.1')], ['critical runtime_old', ''])
  })

  test('reports every error in the configuration', async () => {
    expect.is(
      await errorsOf(['--port', '99999', '--partitions', '3']),
      'critical configuration_invalid, critical configuration_invalid'
    )
  })

  test('warns of settings that are valid but unwise', async () => {
    const found = await errorsOf(['--port', '0', '--listen', '/ip4/0.0.0.0/tcp/0', '--insecure'], {
      ...withDisk({}),
      descriptorsMax: 256
    })
    expect.is(found, 'warning insecure, warning few_descriptors')
  })

  test('finds a port in use, and an address of another machine', () =>
    withStubServer(
      () => [200, {}],
      async (url) => {
        expect.is(
          await errorsOf(['--port', new URL(url).port, '--listen', '/ip4/192.0.2.1/tcp/0']),
          'warning no_secret, critical port_in_use, critical address_foreign'
        )
      }
    ))

  test('without flags, examines the node that runs at the port, but reports another program there', async () => {
    const responses: Readonly<Record<string, unknown>> = {
      'GET /status': { name: 'a', peer: 'p', version: real.version, multiaddrs: [] },
      'GET /v1/health': { status: 'ok', summary: 'Healthy.', findings: [] },
      'GET /v1/members?verbose': { members: [] }
    }
    for (const isNode of [true, false])
      await withStubServer(
        (request) => [200, isNode ? responses[request] : {}],
        async (url) => {
          const found = await errorsOf([], withDisk({}), { GOKEYDB_NETWORK_PORT: new URL(url).port })
          if (isNode) expect.is(found, '')
          else expect.match(found, 'critical port_in_use')
        }
      )
  })

  test('names what keeps mDNS from working', async () => {
    const errorsWith = (
      ip: string,
      route: Awaited<ReturnType<Machine['lanRoute']>>,
      ...names: string[]
    ): Promise<string> =>
      errorsOf(
        ['--mdns', '--port', '0', '--listen', `/ip4/${ip}/tcp/0`],
        {
          ...withDisk({}),
          searchLan: () => Promise.resolve({ multiaddrs: [], error: undefined }),
          lanRoute: () => Promise.resolve(route),
          interfaces: () => names.map((name, at) => ({ name, address: `10.0.${at}.1` }))
        },
        { GOKEYDB_CLUSTER_SECRET: 'a secret of a good length' }
      )
    const home = { from: '10.0.0.1' }
    expect.is(await errorsWith('0.0.0.0', home, 'eth0', 'docker0'), '')
    expect.is(await errorsWith('0.0.0.0', home, 'eth0', 'wg0'), 'warning mdns_several_cards')
    expect.is(await errorsWith('127.0.0.1', home, 'eth0'), 'warning mdns_loopback_only')
    expect.is(await errorsWith('0.0.0.0', { from: '203.0.113.7' }), 'warning mdns_public_address')
    expect.is(await errorsWith('0.0.0.0', { error: 'no route' }, 'eth0'), 'critical mdns_unusable')
    expect.is(await errorsOf(['--mdns']), 'critical configuration_invalid')
  })

  test('finds that the node to join does not listen', async () => {
    for (const host of ['/ip4/127.0.0.1', '/dns4/localhost'])
      expect.is(await errorsOf([...ANY_PORTS, '--join', `${host}/tcp/${await freePorts(1)}`]), 'warning peers_down')
  })

  test('finds that the node to join has another secret, without connecting to it', async () => {
    const [guarded, open] = await Promise.all([startTestNode({ secret: 'right' }), startTestNode()])
    const joining = (nodes: ReadonlyArray<typeof open>, environment: object): Promise<string> =>
      errorsOf([...ANY_PORTS, ...nodes.flatMap((node) => ['--join', addressOf(node)])], withDisk({}), environment)
    try {
      expect.is(await joining([guarded], { GOKEYDB_CLUSTER_SECRET: 'right' }), '')
      expect.is(await joining([guarded], { GOKEYDB_CLUSTER_SECRET: 'wrong' }), 'critical secret_rejected')
      expect.is(
        await joining([guarded], { GOKEYDB_CLUSTER_SECRET: 'next', GOKEYDB_CLUSTER_FALLBACK_SECRET: 'right' }),
        'warning secret_changing'
      )
      expect.is(await joining([guarded, open], {}), 'warning secret_rejected')
      expect.equal([guarded.inputs, open.inputs], [[], []])
    } finally {
      await stopTestNodes()
    }
  })

  test('finds that --join names an HTTP port', () =>
    withStubServer(
      () => [200, {}],
      async (url) => {
        expect.is(
          await errorsOf([...ANY_PORTS, '--join', `/ip4/127.0.0.1/tcp/${new URL(url).port}`]),
          'warning peers_no_handshake'
        )
      }
    ))

  test('compares the clock with that of a running node of the file', () =>
    withStubServer(
      () => [200, {}],
      async (url) => {
        const file = `cluster:\n  nodes: 1\n  master_slaves:\n    - master: a\n      slaves: [b]\nnetwork:\n  port: ${new URL(url).port}\n  p2p_port: ${await freePorts(2)}\n`
        const at = (aheadMs: number): Promise<string> =>
          errorsOf(['--config', 'f', '--node', 'b', ...ANY_PORTS], {
            ...withDisk({}),
            timeMs: () => real.timeMs() + aheadMs,
            readFile: (path) => (path === 'f' ? file : real.readFile(path))
          })
        expect.equal([await at(0), await at(-60_000)], ['', 'warning clock_skew'])
      }
    ))

  for (const [change, expected] of [
    [{ availableBytes: 9e8 }, 'critical no_free_space'],
    [{ availableBytes: 5e9 }, 'warning little_free_space'],
    [{ syncMs: [1, 40, 50] }, 'warning fsync_slow'],
    [{ syncMs: [1, 2, 500] }, ''],
    [{ fileSystem: 'memory' }, 'warning disk_in_memory'],
    [{ fileSystem: 'network' }, 'warning disk_on_network'],
    [{ holder: 1 }, 'critical directory_in_use'],
    [{ log: { fileCount: 1, damaged: [], isElsewhere: true } }, 'warning log_elsewhere']
  ] as const) {
    test(`finds "${expected}" on a disk with ${JSON.stringify(change)}`, async () => {
      expect.is(await errorsOf(ANY_PORTS, withDisk(change)), expected)
    })
  }

  test('times a real disk, and neither creates nor leaves anything', async () => {
    const parent = temporaryDirectory()
    const facts = await real.examine(join(parent, 'a/b'))
    expect.ok('syncMs' in facts && facts.syncMs.length > 0 && !facts.exists && !facts.isLost)
    expect.equal(readdirSync(parent), [])
  })

  test('finds a log that was emptied or deleted as if it held messages', async () => {
    const directory = temporaryDirectory()
    const disk = await openNodeDisk(directory, { segmentBytes: 8192 })
    await write(disk, put('a', Buffer.alloc(5000))) // over half a segment, so the next one is created
    await disk.close()
    const found = async (): Promise<string | undefined> =>
      /log_\w+/.exec(await errorsOf([...ANY_PORTS, '--data', directory], {}))?.[0]
    expect.is(await found(), undefined)
    writeFileSync(join(directory, 'log', '0000000001.segment'), '')
    expect.is(await found(), 'log_damaged')
    rmSync(join(directory, 'log'), { recursive: true })
    expect.is(await found(), 'log_missing')
  })

  test("finds a lost database, a readable key, and a file in the directory's place", async () => {
    if (skipWithout('file modes')) return
    const directory = join(temporaryDirectory(), 'node')
    mkdirSync(directory)
    writeFileSync(join(directory, 'identity.key'), 'x')
    chmodSync(join(directory, 'identity.key'), 0o644)
    expect.match(await errorsOf([...ANY_PORTS, '--data', directory], {}), /^critical data_lost, warning key_exposed/)
    expect.not.ok(existsSync(join(directory, 'db')))
    expect.is(
      await errorsOf([...ANY_PORTS, '--data', join(directory, 'identity.key')], {}),
      'critical directory_unusable'
    )
  })

  test('names the data and the secrets that other users may use, with commands that fix that', async () => {
    if (skipWithout('file modes')) return
    const root = join(temporaryDirectory(), "it's here")
    const at = (name: string): string => join(root, name)
    await writeSelfSigned({ hosts: [], directory: root, days: 365 })
    mkdirSync(at('node1/db'), { recursive: true })
    writeFileSync(at('old'), 'old')
    writeFileSync(
      at('c.yaml'),
      JSON.stringify({ cluster: { nodes: 1, secret: 'new', fallback_secret_file: at('old') }, storage: { path: root } })
    )
    for (const name of ['node1', 'node1/db', 'old', 'c.yaml', 'key.pem', 'cert.pem']) chmodSync(at(name), 0o755)
    const exposed = async (): Promise<Array<{ what: string; next: string }>> => {
      const files = ['--config', at('c.yaml'), '--tls-cert', at('cert.pem'), '--tls-key', at('key.pem')]
      const command = parseCommandLine(['doctor', '--json', '--node=node1', ...ANY_PORTS, ...files], {})
      if (command.kind !== 'doctor') throw new Error(JSON.stringify(command))
      const { checks } = JSON.parse((await runDoctor(command, real)).text) as {
        checks: Array<{ code: string; what: string; next: string }>
      }
      return checks.filter(({ code }) => code.endsWith('_exposed'))
    }
    const found = await exposed()
    expect.equal(
      found.map(({ what }) => what.replace(`${root}/`, '')),
      [
        ...['c.yaml', 'old', 'key.pem'].map(
          (name) => `${name} holds a secret, but other users have permissions for it.`
        ),
        'In node1, other users have permissions for the directory itself and db.'
      ]
    )
    for (const { next } of found) execSync(next.slice(next.indexOf('chmod')))
    expect.equal(await exposed(), [])
  })

  test('accepts a group only if root has chosen it for a file of its own', () => {
    const files = [
      [0o640, 0, 1000],
      [0o644, 0, 1000],
      [0o640, 0, 0],
      [0o640, 1000, 1000],
      [0o600, 1000, 1000]
    ] as const
    expect.equal(
      files.map(([mode, uid, gid]) => isOpenToOthers({ mode, uid, gid })),
      [false, true, true, true, false]
    )
  })
})

suite('gokeydb doctor, with an address', ({ test }) => {
  test('is critical if no node responds, or the node rejects the request', async () => {
    expect.is(await errorsOf([String(await freePorts(1))]), 'critical no_response')
    await withStubServer(
      () => [401, { error: { message: 'no' } }],
      async (url) => {
        expect.is(await errorsOf([url]), 'critical access_denied')
      }
    )
  })

  test('does not call a node that waits to join the only member', async () => {
    const bodies: Readonly<Record<string, object>> = {
      'GET /status': { name: 'a', multiaddrs: [] },
      'GET /v1/members?verbose': {
        members: [{ name: 'a', self: true, memberId: null, health: 'alive', multiaddrs: [] }]
      }
    }
    await withStubServer(
      (request) => [200, bodies[request] ?? {}],
      async (url) => {
        const { text } = await runDoctor({ target: { urls: [url], directory: undefined }, json: false }, real)
        expect.match(text, /skipped +reachability +a is not a member of a cluster yet/)
      }
    )
  })

  test("finds blocked ports, a wrong clock, another version and a file that is not followed, and adds the node's findings", async () => {
    const multiaddrs = [`/ip4/127.0.0.1/tcp/${await freePorts(1)}`]
    const bodies: Readonly<Record<string, object>> = {
      'GET /status': { name: 'a', version: '0.0.1', multiaddrs, time: { estimateMs: real.timeMs() - 600_000 } },
      'GET /v1/health': {
        status: 'warning',
        summary: '',
        findings: [{ code: 'member_dead', severity: 'warning', what: 'c is dead.', next: 'Start it.' }]
      },
      'GET /readyz?verbose': { checks: [{ name: 'configuration', detail: 'the file says 8' }] },
      'GET /v1/members?verbose': {
        members: [
          { name: 'a', self: true, health: 'alive', multiaddrs },
          { name: 'b', health: 'alive', multiaddrs: [], response: 'given', cannotReach: ['a'] }
        ]
      }
    }
    await withStubServer(
      (request) => [200, bodies[request]],
      async (url) => {
        const expected = [
          'file_not_followed',
          'clock_skew',
          'not_reached',
          'announced_unreachable',
          'version_differs',
          'member_dead'
        ]
        expect.is(await errorsOf([url]), expected.map((code) => `warning ${code}`).join(', '))
      }
    )
  })
})
