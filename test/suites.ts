/** Everything that can be run by name: `npm run suite -- NAME` (`suite.ts`). A new suite is a row here. */
export interface SuiteRow {
  /**
   * When the suite runs. `ci`: it is in the list of `.ci/run`. `rest`: in the nightly or weekly workflow, and with
   * `npm run suite -- rest`. `tool`: only when it is named.
   */
  readonly tier: 'ci' | 'rest' | 'tool'
  readonly about: string
  /**
   * The suite's shell command. The result is its last output line if that is `N passed, N failed`, else its exit code.
   */
  readonly command: string
  /** The suite's timeout in minutes. It does not apply if the suite was given arguments. */
  readonly minutesMax: number
  /**
   * Set for a CPU-bound suite that cannot fail just because the machine is busy. Such a suite runs in the background,
   * concurrently with the suites listed after it, and uses the CPU time that they leave idle.
   */
  readonly isBackground?: true
  /** Set for a suite that mostly waits. It runs in the background too, but at normal priority, because it has timeouts. */
  readonly isMostlyIdle?: true
}

const row = (tier: SuiteRow['tier'], minutesMax: number, command: string, about: string): SuiteRow => ({
  tier,
  minutesMax,
  command,
  about
})
const background = (suite: SuiteRow): SuiteRow => ({ ...suite, isBackground: true })
const acceptance = (path: string): string => `node test/acceptance/${path}.ts`

/**
 * Builds a shell command that runs the simulator twice: on whole clusters, where each seed has its own combination of
 * profiles, and then on the segment log of a single disk, for `oneDiskCount` seeds.
 */
const simulate = (clusterSeeds: string, oneDiskCount: number): string =>
  [`${clusterSeeds} --time 5s --jobs 2 --no-progress`, `segment-log --from $(date +%Y%m%d)000 --seeds ${oneDiskCount}`]
    .map((flags) => `node --max-semi-space-size=32 sim/main.ts ${flags}`)
    .join(' && ')

/** The rows of the fault matrix. They are defined in `acceptance/matrix/rows.ts`, which is slow to load. */
const MATRIX_ROWS = {
  soak: 'sets, large values, scripts, queues, schedules, watches and pub/sub while nodes are frozen, killed and replaced',
  restarts: 'one of two nodes restarts again and again, and the other does not grow',
  store: 'a contended counter, a watch and a lock while nodes are killed',
  scans: 'scans are complete while the partitions are split',
  'idle-watches': '10,000 idle watches stay alive',
  transfers: 'transactions across partitions, and backups, under faults and scaling (needs root, iproute2, nftables)',
  failover: 'a client with one address outlives that node',
  embedded: 'applications with `open` that are killed and blocked',
  bank: 'the example bank through kills and a rolling deploy',
  payouts:
    'the example payouts through kills, a freeze and a deploy of a new kind of job, with a bank that often fails',
  crashes: 'all nodes killed together, again and again',
  damage: 'damaged files heal, or the loss is reported',
  endurance: 'full load without a failure (needs wrk)',
  network: 'faults between five nodes in two networks (needs root, iproute2, nftables)',
  links: 'long and slow links (needs root, iproute2, nftables)',
  zones: 'six nodes lose a zone under load',
  machines: 'nine nodes on three machines lose each in turn, with its disks (needs root, iproute2, nftables)',
  bootstrap: 'five nodes that start alike make one cluster, and a lost disk makes no second one',
  deploys: 'rolling deploys onto empty disks',
  'embedded-deploys': 'the same for applications with `open`',
  'scale-ins': 'three nodes grow to seven, and the oldest stop by SIGTERM',
  'embedded-scale-ins': 'the same for applications with `open`',
  upgrade: 'a rolling upgrade under load from an earlier commit',
  scale: 'nodes and partitions double and halve under load, and a node is lost',
  growth: 'one node grows to twelve under load, with no command but --join',
  routing:
    'three nodes grow to twelve and shrink to four under `connect` and a Redis Cluster client, while masters die',
  capacity: '32 nodes join and balance, and eight are lost'
}
export type MatrixRowName = keyof typeof MATRIX_ROWS
const MATRIX_SUITES = Object.entries(MATRIX_ROWS).map(
  ([name, about]) => [name, row('rest', 30, `${acceptance('matrix/main')} ${name}`, about)] as const
)

export const SUITES: Readonly<Record<string, SuiteRow>> = {
  test: row('ci', 15, 'npm test --silent', 'what "npm test" runs'),
  slow: row('ci', 25, 'node test/run.ts --slow', 'test files that take many seconds: real processes, floods, fuzzing'),
  lint: background(row('ci', 45, 'npm run lint --silent', 'the formatter, the types and the linter')),
  seeds: background(row('ci', 45, simulate('--seeds 130', 150), "combinations of the simulator's profiles")),
  redis: row(
    'ci',
    15,
    acceptance('redis/main'),
    "Redis' own tests, its clients and tools, and our examples (needs redis-tools, tcl, php-cli, php-redis)"
  ),
  queues: row(
    'ci',
    10,
    acceptance('queues/main'),
    'BullMQ, Bull and other libraries that need collections and scripts'
  ),
  integrations: row('ci', 10, acceptance('integrations/main'), 'the stores for Express and Keyv, and OpenTelemetry'),
  ui: row('rest', 15, acceptance('ui/main'), 'the web UI, and gokeydb/client in a browser (needs chromium)'),
  monitoring: {
    ...row('ci', 7, acceptance('monitoring/main'), 'metrics, alerts and the dashboard (needs prometheus)'),
    isMostlyIdle: true
  },
  package: row('ci', 15, acceptance('package/main'), 'installs from the archive and a git URL, and the API reference'),
  long: row('rest', 120, 'node test/run.ts --long', 'test files that take minutes: all scenarios, lost machines'),
  'package-older': row(
    'rest',
    15,
    `${acceptance('package/main')} --older`,
    'the packed archive on Node.js 26.15.1 and npm 11, installed globally'
  ),
  'ui-long': row('rest', 15, `${acceptance('ui/main')} --long`, 'the slower tests of the web UI (needs chromium)'),
  'many-seeds': row('rest', 90, simulate('--fresh 1820', 1500), 'thousands of fresh seeds'),
  mutants: row('rest', 240, 'node sim/mutants/main.ts --jobs 2', 'planted bugs, which the simulator must find'),
  ...Object.fromEntries(MATRIX_SUITES),
  'two-nodes': row(
    'rest',
    10,
    acceptance('two-nodes/main'),
    'two nodes of an earlier release upgrade, and lose a disk'
  ),
  cores: row(
    'rest',
    30,
    acceptance('cores/main'),
    'three machines with `--nodes 4` are each lost, and restarted (needs iproute2)'
  ),
  kubo: row('rest', 10, acceptance('kubo/main'), 'Kubo, a libp2p peer in Go, pings a node (needs micromamba)'),
  'zone-latency': row('rest', 10, acceptance('zone-latency/main'), 'what the distance between zones costs, simulated'),
  peers: row(
    'rest',
    30,
    acceptance('peers/main'),
    'how nodes find each other: names, LANs, NAT (needs root, iproute2, nftables, curl)'
  ),
  backup: row('rest', 30, acceptance('backup/main'), 'a million keys backed up under load, and restored'),
  import: row(
    'rest',
    30,
    acceptance('import/main'),
    'a real Redis and a real etcd arrive equal (needs redis-server, etcd)'
  ),
  memory: row('rest', 30, acceptance('memory/main'), 'nodes under load stay within their memory limits'),
  overload: row('rest', 10, acceptance('overload/main'), 'ten times too much load, and the recovery from it'),
  level: row('rest', 30, acceptance('level/main'), 'the test suite of abstract-level on three nodes'),
  runtimes: row('rest', 10, acceptance('runtimes/main'), 'gokeydb/client in Deno, Bun and workerd'),
  hosts: row('rest', 30, acceptance('hosts/main'), 'the packed archive in Next.js, Jest, bundlers, pnpm and Yarn'),
  recipes: row(
    'rest',
    60,
    acceptance('recipes/main'),
    "the README's tour and the guides, as they are written (needs root)"
  ),
  proxies: row('rest', 30, acceptance('proxies/main'), 'restarts behind real proxies'),
  clients: row('rest', 30, acceptance('proxies/clients-main'), 'real HTTP clients, directly and through proxies'),
  sentinel: row(
    'rest',
    10,
    acceptance('redis/sentinel'),
    'Redis clients in Sentinel mode outlive their node (needs micromamba)'
  ),
  'socket-io': row(
    'rest',
    10,
    acceptance('socket-io/main'),
    'Socket.IO servers on three nodes, of which one is killed'
  ),
  'python-queues': row('rest', 15, acceptance('queues/python'), "Celery, RQ and redis-py's lock (needs micromamba)"),
  'npm-start': row(
    'rest',
    15,
    acceptance('queues/npm-start'),
    "BullMQ, Celery, RQ and Redis' own tests without tags, on the six nodes of config.yaml (needs micromamba, tcl)"
  ),
  applications: row(
    'rest',
    30,
    acceptance('applications/main'),
    'the applications of the compatibility table (needs micromamba, and Debian packages that it names)'
  ),
  'queue-failover': row(
    'rest',
    60,
    acceptance('queues/failover'),
    "100,000 of BullMQ's jobs while masters are killed, here and in Redis (needs redis-server)"
  ),
  'queue-faults': row(
    'rest',
    20,
    acceptance('queues/library-faults'),
    'groups and a schedule of db.queue through kills, freezes, full disks and deploys (needs root)'
  ),
  'long-commands': row(
    'rest',
    10,
    acceptance('queues/long-commands'),
    "BullMQ's calls on 30,000 jobs, and a master killed in one"
  ),
  'queue-backlog': row('rest', 60, acceptance('queues/backlog'), 'a million waiting jobs on nodes with 512 MiB'),
  'redis-types': row(
    'rest',
    80,
    `${acceptance('redis/main')} all-redis-tests tagged-redis-tests`,
    "Redis' own tests of the types, also the slow ones (needs tcl)"
  ),
  'against-redis': row(
    'rest',
    30,
    acceptance('redis/against-redis/main'),
    'a million random commands here and in a real Redis (needs redis-server)'
  ),
  matrix: row('tool', 120, `node test/suite.ts ${Object.keys(MATRIX_ROWS).join(' ')}`, 'all rows of the fault matrix'),
  traces: row('tool', 1, 'node test/core/replication/trace-runner/main.ts', 'regenerates the Raft traces'),
  'record-costs': row('tool', 5, 'node test/costs/record.ts', 'records what each kind of operation costs now'),
  'record-formats': row('tool', 5, 'node test/formats/record.ts', "records a release's data directory and backups"),
  api: row('tool', 5, acceptance('package/write-reference'), 'generates the API reference from the docstrings'),
  screenshots: row('tool', 10, acceptance('ui/screenshots'), 'takes the pictures of the web UI again')
}
