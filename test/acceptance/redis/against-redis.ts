/**
 * Sends the same random commands to a node and to Redis 7.0, in RESP2 and RESP3, and compares the bytes of the replies.
 * It needs `redis-server`. Usage: `npm run suite -- against-redis [ROUNDS [FIRST_ROUND]]`. A round's number is its
 * seed. The exit code is 1 if a reply differs.
 *
 * What `docs/reference/redis.md` lists as different is not sent (`random-commands.ts`). Times may differ by as much as
 * has passed between the two servers.
 */
import { spawn } from 'node:child_process'
import { endWithTests, eventually, freePorts, temporaryDirectory } from '../../process/processes.js'
import { startRealNode } from '../../server/http/real-node.js'
import { isSameReply, RandomCommands, shownCommand } from '../../server/redis/random-commands.js'
import type { Command } from '../../server/redis/random-commands.js'
import { RespClient } from '../../server/redis/resp-client.js'

const COMMAND_COUNT = 200
/** In database 0, only keys with a common tag can be in one transaction. */
const KEYS = [
  ['{t}a', '{t}b', '{t}\xff\r\n'],
  ['a', 'b', '\xff\r\n']
] as const
const SHOWN_COUNT = 8

async function startRedisServer(): Promise<{ readonly port: number; stop(): void }> {
  const port = await freePorts(1)
  const child = spawn(
    'redis-server',
    ['--port', String(port), '--bind', '127.0.0.1', '--save', '', '--dir', temporaryDirectory()],
    { stdio: 'ignore' }
  )
  child.on('error', (error) => {
    console.log(`redis-server cannot be started: ${error.message}`)
    process.exit(1)
  })
  endWithTests(child)
  await eventually('Redis answers', async () => {
    const client = new RespClient(port)
    return (await client.ask('PING').finally(() => client.socket.destroy())) === '+PONG'
  })
  return {
    port,
    stop: () => {
      child.kill()
    }
  }
}

/** The replies as bytes. One round in eight is sent command by command, and the others as a pipeline. */
async function repliesOf(port: number, round: number, commands: readonly Command[]): Promise<string[]> {
  const client = new RespClient(port)
  await client.pipeline([['HELLO', 2 + ((round >> 1) % 2)], ['SELECT', round % 2], ['FLUSHDB']])
  const isPipelined = (round >> 2) % 8 !== 0
  if (isPipelined) client.send(...commands)
  const replies: string[] = []
  for (const command of commands) replies.push((await (isPipelined ? client : client.send(command)).next()).raw)
  client.socket.destroy()
  return replies
}

const [roundCount = 500, firstRound = 0] = process.argv.slice(2).map(Number)
const [redis, node] = await Promise.all([startRedisServer(), startRealNode('node1', '--partitions', '4')])
const kinds = new Set<string>()
let [commandCount, failedCount] = [0, 0]
for (let round = firstRound; round < firstRound + roundCount; round++) {
  const random = new RandomCommands(`round ${round}`, {
    keys: KEYS[round % 2] ?? [],
    timeMs: Date.now(),
    isForRedis: true
  })
  const commands = [...random.take(COMMAND_COUNT), ...random.inspection]
  const [theirs, ours] = await Promise.all([
    repliesOf(redis.port, round, commands),
    repliesOf(Number(new URL(node.http).port), round, commands)
  ])
  commandCount += commands.length
  const differing = [...commands.keys()].filter((at) => !isSameReply(ours[at] as string, theirs[at] as string))
  const [at] = differing
  if (at === undefined) continue
  failedCount++
  const kind =
    `${String(commands[at]?.[0]).toLowerCase()} ${ours[at]?.slice(0, 20)} ${theirs[at]?.slice(0, 20)}`.replace(
      /\d+/g,
      ''
    )
  if (kinds.has(kind)) continue
  kinds.add(kind)
  console.log(`round ${round}:`)
  for (let index = Math.max(0, at - SHOWN_COUNT); index <= at; index++)
    console.log(
      `  ${shownCommand(commands[index] ?? []).slice(0, 150)} → ${JSON.stringify(theirs[index]?.slice(0, 200))}`
    )
  console.log(`  but GoKeyDB → ${JSON.stringify(ours[at]?.slice(0, 200))}`)
}
console.log(`${commandCount} commands in ${roundCount} rounds; ${failedCount} rounds differ`)
redis.stop()
await node.stop()
process.exitCode = failedCount === 0 ? 0 : 1
