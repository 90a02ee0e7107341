/**
 * Fuzzes the HTTP and Redis front ends, to check that bad input never causes an internal error. Each round starts a
 * cluster, checks that every sample request is valid, and sends mutated copies of it to one node. `FUZZ_ROUNDS` is the
 * number of rounds. `FUZZ_SEED`, a number, is the seed of the first round, and each later round uses the next number.
 */
import { createHash } from 'node:crypto'
import { connect } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { signProof } from '../../../src/server/access/index.ts'
import { Prng, silentLogger } from '../../../src/base/index.ts'
import type { Logger } from '../../../src/base/index.ts'
import { HeadReader } from '../../../src/server/http/fast/head.ts'
import { corsGuard } from '../../../src/server/http/middleware/cors-guard.ts'
import { splitPath } from '../../../src/server/http/paths.ts'
import { paths } from '../../../src/server/http/routes/index.ts'
import { newInvite } from '../../../src/app/invites.ts'
import { COMMANDS } from '../../../src/server/redis/commands/table.ts'
import { expect, suite } from '../../harness.ts'
import { chooseSize } from '../../sizes.ts'
import { startGrownCluster } from '../../node/scaling-world.ts'
import { InterceptingNode } from '../redis/intercepting-node.ts'
import { RandomCommandGenerator } from '../redis/random-commands.ts'
import { withAuth } from './fixture.ts'
import { HTTP_FORMS, RequestMutator, commandsOf, httpBytes, redisBytes } from './fuzz-mutants.ts'
import { HTTP_SAMPLES, ISSUED, ORIGIN, PREPARATION, REDIS_SAMPLES, http } from './fuzz-samples.ts'
import type { HttpSample } from './fuzz-samples.ts'

const FIRST_SEED = Number(process.env['FUZZ_SEED'] ?? 1)
const ROUND_COUNT = Number(process.env['FUZZ_ROUNDS'] ?? 1)
/**
 * The number of mutated requests per sample and round. For an HTTP sample, a query string adds this many more, and a
 * body twice as many.
 */
const MUTANT_COUNT = chooseSize(5, 20)
/**
 * When a request is cut in two, the rest is sent after this many turns of the event loop. By then the node has read the
 * first chunk.
 */
const CUT_TURNS = 3
/**
 * A client without a response after this many turns half-closes its connection. The node must then end incomplete
 * requests.
 */
const TIMEOUT_TURNS = 20
/** The timeout after which a request counts as hung. Long enough for any machine. */
const HANG_MS = 30_000
const INTERNAL_ERROR = /HTTP\/1\.1 500 |"code":"internal"|an internal error: /
const TOKENS = { admin: `gkdb_${'a'.repeat(43)}`, limited: `gkdb_${'l'.repeat(43)}` }

const shown = (text: string): string =>
  JSON.stringify(text.replace(/(.)\1{99,}/gs, (run, byte: string) => `<${run.length} times ${byte}>`).slice(0, 3000))
/** The status code of the last response. */
const statusOf = (responses: string): number => Number([...responses.matchAll(/HTTP\/1\.1 (\d+) /g)].at(-1)?.[1])

/** The node that one round of fuzzing sends its requests to, accessed as a client would. */
class FuzzTarget {
  readonly #node: InterceptingNode
  readonly #port: number
  readonly #faults: readonly string[]
  readonly #seed: number
  readonly values: Record<string, string> = { ...TOKENS }

  constructor(
    { node, port }: { readonly node: InterceptingNode; readonly port: number },
    faults: readonly string[],
    seed: number
  ) {
    this.#node = node
    this.#port = port
    this.#faults = faults
    this.#seed = seed
  }

  /**
   * Sends bytes on a new connection, and returns all that comes back. Fails on anything that the node must never do.
   * @param cutAt the bytes from here on are sent later
   */
  async send(bytes: Buffer, cutAt = bytes.length, timeoutTurns = TIMEOUT_TURNS): Promise<string> {
    let responses = ''
    const socket = connect({ port: this.#port, host: '127.0.0.1', noDelay: true }).on('error', () => {})
    socket
      .on('data', (chunk) => {
        responses += chunk.toString('latin1')
      })
      .write(bytes.subarray(0, cutAt))
    const endMs = performance.now() + HANG_MS
    for (let turn = 0; !socket.closed && this.#faults.length === 0 && performance.now() < endMs; turn++) {
      await nextTurn()
      if (turn === CUT_TURNS && socket.writable) socket.write(bytes.subarray(cutAt))
      if (turn > CUT_TURNS && socket.writable && (responses !== '' || turn > timeoutTurns)) socket.end()
      this.#node.advance(1)
    }
    const isHanging = !socket.closed || performance.now() > endMs // the node may have blocked the event loop meanwhile
    const ended = [...this.#node.world.nodes.values()].flatMap(({ name, fatal }) =>
      fatal === undefined ? [] : `the node ${name} has ended: ${fatal}`
    )
    const [fault] = [
      ...this.#faults,
      ...ended,
      ...(INTERNAL_ERROR.test(responses) ? ['an internal error'] : []),
      ...(isHanging ? ['the request hangs'] : [])
    ]
    socket.destroy()
    if (fault === undefined) return responses
    throw new Error(
      `FUZZ_SEED=${this.#seed}: ${fault}\nsent, cut at ${cutAt}: ${shown(bytes.toString('latin1'))}\nreceived: ${shown(responses)}`
    )
  }

  /** Sends a request that is complete, and waits for its response. */
  async request(bytes: Buffer): Promise<string> {
    return await this.send(bytes, bytes.length, Infinity)
  }

  /** Resets the test keys, and fetches from the node the values for the sample's `$name` placeholders. */
  async prepare(sample: HttpSample | string): Promise<void> {
    await this.request(redisBytes(commandsOf(PREPARATION), 'RESP2', TOKENS.admin))
    this.#node.advance(200) // until local reads see them too
    for (const [name, [request, pattern]] of Object.entries(ISSUED)) {
      if (!JSON.stringify(sample).includes(`$${name}`)) continue
      const response = await this.request(httpBytes(this.filled(request), 'plain'))
      this.values[name] = pattern.exec(response)?.[1] ?? ''
      expect.ok(this.values[name], `there is no ${name} in ${response}`)
    }
  }

  filled<Sample extends HttpSample | string>(sample: Sample): Sample {
    this.values['unique'] = String(Number(this.values['unique'] ?? 0) + 1)
    return JSON.parse(
      JSON.stringify(sample).replace(/\$(\w+)/g, (_all, name: string) => this.values[name] ?? '')
    ) as Sample
  }

  /** The methods that the router reports as allowed for a target. */
  async methodsOf(target: string): Promise<string[]> {
    return (
      /Allow: (.*)/
        .exec(await this.request(httpBytes(this.filled(http(204, `OPTIONS ${target}`)), 'plain')))?.[1]
        ?.split(', ') ?? []
    )
  }
}

/**
 * Runs `body` against a new cluster. It has three nodes, so that a client's input is also encoded for other nodes, and
 * decoded by them.
 */
async function withTarget(seed: number, body: (target: FuzzTarget) => Promise<void>): Promise<void> {
  const faults: string[] = []
  const log: Logger = {
    ...silentLogger,
    error: (text, fields) => {
      faults.push(`logged: ${text} ${JSON.stringify(fields)}`)
    }
  }
  const node = new InterceptingNode(
    await startGrownCluster(`fuzz ${seed}`, 'abc', 4, { flushUsMin: 1, flushUsMax: 2, turnUs: 1, log: () => log })
  )
  node.advance(2000) // until the node accepts every kind of request
  const signatures = node.world.signaturesOf('a')
  const signedAtMs = node.timeMs()
  const options = {
    node,
    log,
    gate: { timeMs: () => signedAtMs, verify: signatures.verify },
    middleware: [corsGuard([ORIGIN], [])],
    http: {
      timeMs: () => node.timeMs(),
      newInvite: () => newInvite({ api: node.api, signatures, secret: undefined }),
      lingerMs: 1,
      lab: {
        isAvailable: true,
        call: (_call, callback) => {
          callback({ kind: 'scenario', yaml: '' })
        }
      }
    }
  } satisfies Parameters<typeof withAuth>[0]
  const onUncaught = (error: Error): void => {
    faults.push(`uncaught: ${error.stack}`)
  }
  const { warn } = console
  console.warn = (text) => {
    faults.push(`a library has written to the log: ${text}`)
  }
  process.on('uncaughtException', onUncaught)
  try {
    await withAuth(options, async (guarded) => {
      // The secrets are fixed, so that a seed always produces the same bytes.
      const hashOf = (secret: string): string => createHash('sha256').update(secret).digest('hex')
      guarded.grant('admin', { hash: hashOf(TOKENS.admin), isAdmin: true })
      guarded.grant('limited', { hash: hashOf(TOKENS.limited), read: ['k*', 'n'], write: ['k*'], databases: [0, 1] })
      const target = new FuzzTarget(guarded, faults, seed)
      target.values['proof'] = signProof(node.world.node('a').peer, signatures, signedAtMs)
      await body(target)
    })
  } finally {
    process.off('uncaughtException', onUncaught)
    console.warn = warn
  }
}

async function fuzzHttp(target: FuzzTarget, prng: Prng): Promise<void> {
  const mutator = new RequestMutator(prng)
  for (const template of HTTP_SAMPLES) {
    await target.prepare(template)
    const sample = target.filled(template)
    const methods =
      sample.method === 'GET' ? (await target.methodsOf(sample.target)).filter((method) => method === 'HEAD') : []
    for (const method of [...methods, sample.method]) {
      const bytes = httpBytes(
        { ...sample, method },
        mutator.pick(HTTP_FORMS.filter((form) => form === 'plain' || form === 'chunked'))
      )
      const response = await target.request(bytes)
      expect.is(
        statusOf(response),
        sample.status,
        `${shown(bytes.toString('latin1'))} is not valid: ${shown(response)}`
      )
    }
    const count = MUTANT_COUNT * (1 + Number(sample.target.includes('=')) + 2 * Number(sample.body !== ''))
    for (let index = 0; index < count; index++) {
      const bytes = mutator.http(target.filled(template), target.filled(mutator.pick(HTTP_SAMPLES)))
      await target.send(bytes, prng.chance(1, 4) ? prng.below(bytes.length + 1) : bytes.length)
    }
  }
}

/** The replies to a valid `CLIENT KILL` or `SCRIPT KILL` that finds no target. */
const NOTHING_TO_KILL = /^-(ERR No such client|NOTBUSY )/

async function fuzzRedis(target: FuzzTarget, prng: Prng): Promise<void> {
  const mutator = new RequestMutator(prng)
  const random = new RandomCommandGenerator(String(prng.uint32()), {
    keys: ['k', 'n', 'e', '{t}a', '{t}b'],
    timeMs: 0,
    isForRedis: false
  })
  for (const template of REDIS_SAMPLES) {
    const sample = commandsOf(target.filled(template))
    for (const form of ['RESP2', 'RESP3', 'inline'] as const) {
      await target.prepare(template)
      const replies = await target.request(redisBytes(sample, form, TOKENS.admin))
      expect.ok(
        replies !== '' && replies.split('\r\n').every((line) => !line.startsWith('-') || NOTHING_TO_KILL.test(line)),
        `${template} is not valid: ${replies}`
      )
    }
    for (let index = 0; index < MUTANT_COUNT; index++) {
      const other = prng.chance(1, 2)
        ? random.take(3).map((words) => words.map(String))
        : commandsOf(target.filled(mutator.pick(REDIS_SAMPLES)))
      const bytes = mutator.redis(sample, other, prng.chance(1, 8) ? TOKENS.limited : TOKENS.admin)
      await target.send(bytes, prng.chance(1, 4) ? prng.below(bytes.length + 1) : bytes.length)
    }
  }
}

suite('mutated requests', ({ test }) => {
  test('every route and method has a sample, and so has the fast parser', () =>
    withTarget(FIRST_SEED, async (target) => {
      const sampled = new Set(
        HTTP_SAMPLES.map(({ method, target }) => `${method} ${splitPath(target.split('?')[0] ?? '')[0]}`)
      )
      for (const path of paths) {
        const methods = await target.methodsOf(path)
        expect.ok(methods.length > 0, path)
        for (const method of methods)
          expect.ok(
            method === 'OPTIONS' || sampled.has(`${method.replace('HEAD', 'GET')} ${path}`),
            `${method} ${path} has none`
          )
      }
      const isFast = (bytes: Buffer): boolean => new HeadReader(16_384).read(bytes, 0) === 'plain'
      const fast = HTTP_SAMPLES.filter((sample) => isFast(httpBytes(sample, 'plain')))
      expect.equal([...new Set(fast.map(({ method }) => method))].sort(), ['DELETE', 'GET', 'POST', 'PUT'])
      expect.not.ok(
        fast.some((sample) => isFast(httpBytes(sample, 'chunked')) || isFast(httpBytes(sample, 'handed over')))
      )
    }))

  test('every Redis command has a sample', () => {
    const sampled = new Set(REDIS_SAMPLES.flatMap(commandsOf).map(([name]) => name?.toLowerCase()))
    expect.equal(
      [...COMMANDS.keys()].filter((name) => !sampled.has(name)),
      []
    )
  })

  for (let seed = FIRST_SEED; seed < FIRST_SEED + ROUND_COUNT; seed++) {
    test(`no HTTP request is an internal error, seed ${seed}`, () =>
      withTarget(seed, (target) => fuzzHttp(target, new Prng(seed))))
    test(`no Redis command is an internal error, seed ${seed}`, () =>
      withTarget(seed, (target) => fuzzRedis(target, new Prng(seed))))
  }
})
