import { readFileSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import { toNodeName } from '../../src/base/index.js'
import { nodeSettings, parseConfig, SETTINGS, standaloneSettings } from '../../src/config/index.js'
import type { SettingKey } from '../../src/config/settings.js'
import { TUNING } from '../../src/ports/index.js'
import { expect, suite } from '../harness.js'

/** For each setting, a valid value that differs from its default. */
const SAMPLES: Readonly<Record<SettingKey, unknown>> = {
  'cluster.master_slaves': [{ master: 'node1', slaves: ['node2'] }],
  'cluster.replicas': 1,
  'cluster.expect': 3,
  'cluster.name': 'other',
  'cluster.nodes': 4,
  'cluster.secret': 'the first secret',
  'cluster.secret_file': 'first.txt',
  'cluster.fallback_secret': 'the second secret',
  'cluster.fallback_secret_file': 'second.txt',
  'cluster.fallback_without_secret': true,
  'cluster.prefer_zone': 'west',
  'cluster.version_max': 1,
  'storage.path': './other',
  'storage.memory': '2GiB',
  'storage.hold_replicas': false,
  'network.hosts': { node1: '10.0.0.1', node2: '10.0.0.2' },
  'network.port': 7000,
  'network.p2p_port': 7000,
  'network.redis_port': 6379,
  'network.redis_database': 1,
  'network.redis_timeout': '7s',
  'network.require_token': true,
  'network.access_log': true,
  'network.client_requests_per_second': 1000,
  'network.client_bytes_per_second': 1000,
  'network.client_connections_max': 10,
  'network.bind_ip': '0.0.0.0',
  'network.listen': ['/ip4/127.0.0.1/tcp/7000'],
  'network.join': ['/ip4/10.0.0.1/tcp/7000'],
  'network.mdns': true,
  'network.announce': ['/ip4/10.0.0.1/tcp/7000'],
  'network.client_address': 'db1.example.org:18080',
  'network.zone': 'east',
  'network.drain': '7s',
  'network.tls.cert': 'cert.pem',
  'network.tls.key': 'key.pem',
  'network.tls.ca': 'ca.pem',
  'network.origins': ['https://shop.example']
}

/** The settings of node1 if its file has two partitions and these keys. */
function settingsWith(...keys: readonly string[]): Readonly<Record<string, unknown>> {
  const file: Record<string, Record<string, unknown>> = { cluster: { nodes: 2 } }
  for (const key of keys) {
    const [section = '', name = '', inner] = key.split('.')
    const value = SAMPLES[key as SettingKey]
    file[section] = {
      ...file[section],
      [name]: inner === undefined ? value : { ...(file[section]?.[name] as object), [inner]: value }
    }
  }
  const parsed = parseConfig(JSON.stringify(file), 'sample.yaml')
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.errors))
  return { ...nodeSettings(parsed.config, toNodeName('node1'), {}) }
}

/** Whether source text uses a name outside its comments, imports and single-quoted strings. */
function uses(source: string, name: string): boolean {
  const code = source.replace(/^import .*|'(?:\\.|[^'\\\n])*'|\/\*[^]*?\*\/|\/\/.*/gm, '')
  return new RegExp(`\\b${name}\\b`).test(code)
}

suite('the row of a setting', ({ test }) => {
  test('says where cluster.expect is used, which a file rejects', () => {
    const { usedIn, usedAs } = SETTINGS['cluster.expect']
    const alone = standaloneSettings(undefined, [{ key: 'cluster.expect', source: '--expect', rank: 2, texts: ['3'] }])
    expect.is(alone.ok && alone.settings.expectedCount, 3)
    expect.ok(uses(readFileSync(usedIn, 'utf8'), usedAs))
    expect.throws(() => settingsWith('cluster.expect'), /this file names its nodes/)
  })

  for (const [key, { usedIn, usedAs }] of Object.entries(SETTINGS)) {
    if (key === 'cluster.expect') continue
    test(`says where ${key} is used`, () => {
      const needed = key.startsWith('cluster.fallback') ? ['cluster.secret'] : []
      const pair = key.startsWith('network.tls') ? ['network.tls.cert', 'network.tls.key'] : []
      const without = pair.includes(key) ? [] : [...needed, ...pair]
      expect.ok(
        !isDeepStrictEqual(settingsWith(...needed, ...pair, key)[usedAs], settingsWith(...without)[usedAs]),
        `${key} changes ${usedAs}`
      )
      expect.ok(uses(readFileSync(usedIn, 'utf8'), usedAs), `${usedIn} reads ${usedAs}`)
    })
  }

  for (const [name, { usedIn }] of Object.entries(TUNING)) {
    test(`says where ${name} is used`, () => {
      const usedAs = name === 'electionTimeoutMs' ? 'electionTimeoutMsMin' : name // see `buildNodeTuning`
      expect.ok(uses(readFileSync(usedIn, 'utf8'), usedAs), `${usedIn} reads ${usedAs}`)
    })
  }

  test('cannot name a file that only mentions the setting', () => {
    const mentions = [
      '// drainMs',
      '/**\n * drainMs\n */',
      "log('drainMs')",
      "import { drainMs } from './other.js'",
      'drainMsOf(1)'
    ]
    expect.equal(
      mentions.filter((source) => uses(source, 'drainMs')),
      []
    )
    expect.ok(uses('/** a */ wait(options.drainMs) /** b */', 'drainMs'))
  })
})
