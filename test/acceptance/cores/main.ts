/** Three machines run `gokeydb --nodes 4`, or the number in the first argument. Each is restarted, and each is lost. */
import { setTimeout } from 'node:timers/promises'
import { connect } from '../../../src/client.ts'
import { expect } from '../../harness.ts'
import { each, eventually, getKey, NodeProcess, retryUntilOk, sendHttp, setKey } from '../../process/processes.ts'
import { enterSwitchNamespace, makeMachines } from '../../support/machine-cluster.ts'
import type { NodesMachine } from '../../support/machine-cluster.ts'
import { exitWithTotals, reportCheck } from '../checks.ts'

const LIMIT_MS = 180_000

enterSwitchNamespace(import.meta.url)
const machines = await makeMachines(Number(process.argv[2] ?? 4))
const urls = machines.flatMap((machine) => machine.urls)
const started: NodesMachine[] = []
const describe = (): string => started.map(({ command }) => command.err.slice(-2000)).join('\n\n')

async function waitUntilAnyMayFail(): Promise<void> {
  for (const url of urls)
    await retryUntilOk(`${url} has caught up`, () => sendHttp(url, 'GET', '/readyz?caught-up'), LIMIT_MS, 200)
  const mayFail = async (): Promise<boolean> => {
    const check = new NodeProcess(['check', urls[0]!])
    await check.exited
    if (!check.out.includes('any one of 3 machines may fail')) throw new Error(check.out)
    return true
  }
  await eventually('a machine may fail', mayFail, LIMIT_MS, 1000)
}

await reportCheck(
  'no cluster is bootstrapped before the third machine runs',
  async () => {
    for (const machine of machines) {
      for (const { command } of started) expect.ok(!command.out.includes('ready '), command.out)
      machine.start()
      started.push(machine)
      const count = started.length * machine.urls.length
      if (count === urls.length) break
      await eventually(`${count} nodes have met`, async () => {
        const { body } = await sendHttp(machine.urls.at(-1)!, 'GET', '/readyz')
        if (!body.includes(`; ${urls.length - count} missing`)) throw new Error(body)
        return true
      })
    }
    await waitUntilAnyMayFail()
  },
  describe
)
if (started.length < machines.length) exitWithTotals()

const db = await connect(urls[0]!)
const acknowledged: string[] = []
const stop = new AbortController()
const writer = (async () => {
  for (let count = 0; !stop.signal.aborted; count++) {
    const key = `key-${count}`
    await db.set(key, key).then(
      () => acknowledged.push(key),
      () => {}
    )
    await setTimeout(50)
  }
})()
await eventually('all partitions have keys', () => acknowledged.length > 50, LIMIT_MS)

/** The other machines have every acknowledged write, and take new ones in all partitions. */
async function checkWithout(absent: NodesMachine): Promise<string> {
  const [url] = machines.find((machine) => machine !== absent)!.urls as [string]
  const countBefore = acknowledged.length
  await eventually('`connect` writes again', () => acknowledged.length > countBefore + 20, LIMIT_MS)
  const keys = [...acknowledged]
  await each(keys, 8, async (key) => {
    await retryUntilOk(`${key} is written`, () => setKey(url, `again-${key}`, key))
    expect.match((await getKey(url, key)).body, new RegExp(`^"?${key}"?$`))
  })
  return `${keys.length} acknowledged writes, 0 lost`
}

for (const [index, machine] of machines.entries()) {
  for (const isLost of [true, false]) {
    await reportCheck(
      `machine ${index + 1} ${isLost ? 'is lost' : 'stops gracefully'}, and returns`,
      async () => {
        if (isLost) await machine.lose()
        else expect.is(await machine.stop(), 0)
        const summary = await checkWithout(machine)
        machine.network.plugIn()
        machine.start()
        await waitUntilAnyMayFail()
        return summary
      },
      describe
    )
  }
}

stop.abort()
await writer
await db.close()
await Promise.all(machines.map((machine) => machine.stop()))
exitWithTotals()
