import { NotInstalled } from '../acceptance/redis/programs.js'
import { measureAgainst } from './against.js'
import { measureBulk } from './bulk/measure-bulk.js'
import { measureEndurance } from '../acceptance/endurance/endurance.js'
import { reportFailover } from './failover.js'
import { measureFigures } from './figures/measure-figures.js'
import { measureFront } from './front.js'
import { measureGrowth } from './growth/measure-growth.js'
import { reportIdle } from './idle.js'
import { measureLibrary } from './library/measure-library.js'
import { measureMemory } from '../acceptance/memory/main.js'
import { reportMoves } from '../acceptance/scale/moves.js'
import { measureOps } from './ops/measure-ops.js'
import { Options, UsageError } from '../support/options.js'
import { measureOverload } from '../acceptance/overload/main.js'
import { measureOwed } from './owed.js'
import { measurePubSub } from './pubsub.js'
import { measureQueues } from '../acceptance/queues/backlog.js'
import { measureRedis } from './redis/measure-redis.js'
import { reportScaling } from '../acceptance/scale/scale.js'
import { measureThroughput } from './throughput.js'
import { measureTls, measureToken } from './security.js'
import { measureWatching } from './watching.js'

const USAGE = `npm run bench -- [WORKLOAD…] [options]    a cluster under load; without a workload: set and get
  workloads: set, get (linearizable), get-local, mixed (all of YCSB's shapes but E), mixed-a, -b, -c, -d, -f
  --connections 1,16,64,256  --rate N,…       closed loop, or so many requests a second whatever the answers
  --value-bytes 100  --partitions 4  --nodes 3|5  --via master|other
  --leases                                    masters read without a round; what is owed is measured without
  --rounds 3  --seconds 3  --warm-up 2  --json FILE
  --peers                                     etcd, Redis Cluster and kad-dht beside it, in alternating rounds
npm run bench -- report    the figures and plots of docs/benchmarks.md and the README, beside etcd and Redis Cluster; about 8 minutes
  --rounds 5  --seconds 3  --warm-up 6  --failovers 5
npm run bench -- owed [TARGET…]    what is owed against the peers, and whether it is reached; without a target: all
  targets: set, set-other, set-1, set-large, memory, set-256, get, get-local, p99, kad-dht, idle
  --rounds 9  --seconds 2  --warm-up 25  --json FILE  --main FILE (of another build)
npm run bench -- endurance    sets at full load: do disk, memory and latency stay flat, and is there no stall?
  --minutes 60  --interval 30 (seconds)  --value-bytes 100  --connections 64  --via master|other
npm run bench -- front    local gets beside a fixed answer on bare sockets
  --rounds 7  --seconds 2  --warm-up 10
npm run bench -- ops [set-if] [list] [list-first] [watch] [memory] [mass-expiry]    conditional sets, listings and watches against etcd; what expiry costs
  --connections 64  --listers 1  --list-keys 10000  --watchers 1000  --rounds 5  --seconds 3  --warm-up 10  --keys 1000000  --settle 20  --memory-rounds 3  --end-after 280
npm run bench -- bulk [load] [backup] [restore] [page] [scan] [delete] [expiry] [queue] [p99]    work on many keys at once, beside etcd
  --keys 500000,…  --jobs 100000 (of the queue)  --against CHECKOUT (the baseline)  --systems gokeydb,baseline,etcd
  --anew                                      forgets the figures of earlier runs
npm run bench -- redis [cluster] [http] [set] [get]    the Redis protocol: pipelined beside Redis Cluster, and one command at a time beside HTTP
  --rounds 5  --seconds 3  --warm-up 10  --keys 100000  --partitions 4  --via master|other
npm run bench -- pubsub    messages a second to subscribers on three nodes, beside Redis Cluster
  --subscribers 100  --pipeline 16  --rounds 5  --seconds 3  --warm-up 3
npm run bench -- queues    BullMQ's jobs a second on three nodes and on one, beside one Redis
  --rounds 20  --jobs 3000 (of a round)  --warm-up-jobs 10000
  --backlog N                                 instead: N jobs are added and then worked off with --memory 512MiB, beside a queue without a backlog
npm run bench -- library [import] [open] [sets]    the import beside ioredis, open() beside PGlite, connect() beside fetch and etcd3
  --rounds 7  --seconds 3  --warm-up 8  --via master|other
npm run bench -- tls    sets and gets over HTTPS beside plain HTTP, on one cluster
npm run bench -- token  the same with a token and without
  --seconds 70  --slice-ms 100  --warm-up 10  --connections 64  --partitions 4  --via master|other
  --reconnect  --rounds 5  --seconds 5        new connections for each round, handshakes included; also the way without wrk
npm run bench -- watching    sets while the page is open and Prometheus scrapes every second, beside sets without
  --seconds 200  --slice-ms 1000  --warm-up 10  --connections 64  --partitions 4
  --browser here|elsewhere                    Chromium shares this machine's cores, or only its requests are made
npm run bench -- overload [http] [redis]    ten times the load that three nodes can carry, open-loop, and the time after
  --times 10  --seconds 10  --cpu-percent 0 (of a core for each node; 0: all)  --connections 512  --workload set|get  --via master|other  --main FILE
npm run bench -- against CHECKOUT [--clusters 12] [--seconds 10] [--token]    plain sets and gets beside another built checkout
npm run bench -- memory [--limits 192,256,0] [--nodes 1,3] [--value-bytes 1000,100000,1048576] [--connections 64] [--partitions 16] [--seconds 5] [--flag]
                                              limits in MiB (0: none), set by cgroups if possible, or with --flag by --memory
npm run bench -- memory --keys N              resident memory after N keys of 100 bytes
npm run bench -- failover [--rounds N]
npm run bench -- idle [--partitions N] [--seconds N]
npm run bench -- growth [partitions] [nodes] [members] [keys] [values] [--max N] [--seconds 5] [--settle 75]    what more of each costs
npm run bench -- scale [--nodes N] [--keys N] [--rate N] [--seconds N] [--ratio N] [--patience SECONDS]
npm run bench -- moves [--partitions N] [--keys N] [--value-bytes N] [--rate N]    one node is lost, one joins, the partitions double and halve, one leaves`

const say = (line: string): void => {
  console.log(line)
}
const [command = '', ...args] = process.argv.slice(2)
const options = new Options(args)

/** The available measurements. One that returns false did not reach its targets. */
const commands: Readonly<Record<string, () => Promise<boolean | void>>> = {
  report: () => measureFigures(options, say),
  owed: () => measureOwed(options, say),
  endurance: () => measureEndurance(options, say),
  front: () => measureFront(options, say),
  ops: () => measureOps(options, say),
  bulk: () => measureBulk(options, say),
  redis: () => measureRedis(options, say),
  pubsub: () => measurePubSub(options, say),
  queues: () => measureQueues(options, say),
  library: () => measureLibrary(options, say),
  tls: () => measureTls(options, say),
  token: () => measureToken(options, say),
  watching: () => measureWatching(options, say),
  overload: () => measureOverload(options, say),
  against: () => measureAgainst(options, say),
  memory: () => measureMemory(options, say),
  failover: () => reportFailover(options, say),
  idle: () => reportIdle(options, say),
  growth: () => measureGrowth(options, say),
  moves: () => reportMoves(options, say),
  scale: () => reportScaling(options, say),
  '--help': async () => {
    say(USAGE)
  }
}

try {
  const run = commands[command] ?? (() => measureThroughput(new Options(process.argv.slice(2)), say))
  process.exit((await run()) === false ? 1 : 0)
} catch (error) {
  if (!(error instanceof UsageError || error instanceof NotInstalled)) throw error
  console.error(error instanceof UsageError ? `${error.message}\n\n${USAGE}` : error.message)
  process.exit(2)
}
