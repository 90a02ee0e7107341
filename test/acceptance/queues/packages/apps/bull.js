import assert from 'node:assert/strict'
import Queue from 'bull'
import { ascending, fail, finish, range, until, urlAt } from './common.js'

const queueAt = (node, name) => new Queue(name, urlAt(node), { prefix: 'old-bull' }).on('error', fail)
const completes = (queue, count) =>
  until(`${queue.name} has completed ${count} jobs`, async () => (await queue.getCompletedCount()) === count)

async function manyWorkers() {
  const queue = queueAt(0, 'squares')
  const ran = []
  for (const node of [1, 2])
    queueAt(node, 'squares').process(5, async ({ data }) => (ran.push(data.number), data.number ** 2))
  await until('the workers of both nodes are listed', async () => (await queue.getWorkers()).length === 2)
  await queue.addBulk(range(50).map((number) => ({ data: { number } })))
  await completes(queue, 50)
  assert.deepEqual(ascending(ran), range(50))
  for (const job of await queue.getCompleted()) assert.equal(job.returnvalue, job.data.number ** 2)
  await queue.obliterate()
  assert.equal(await queue.getCompletedCount(), 0)
}

async function prioritiesAndDelays() {
  const queue = queueAt(0, 'tickets')
  for (const priority of [3, 1, 2]) await queue.add({ text: `priority ${priority}` }, { priority })
  await queue.add({ text: 'removed' }, { jobId: 'spam-1' })
  await queue.removeJobs('spam-*') // a script with SCAN
  const ran = []
  queueAt(1, 'tickets').process(async ({ data }) => ran.push(data.text))
  await completes(queue, 3)
  const { id, timestamp } = await queue.add({ text: 'delayed' }, { delay: 300 })
  await completes(queue, 4)
  assert.deepEqual(ran, ['priority 1', 'priority 2', 'priority 3', 'delayed'])
  assert.ok((await queue.getJob(id)).processedOn >= timestamp + 300)
}

/** Bull's events are published by its scripts. */
async function retriesAndEvents() {
  const queue = queueAt(0, 'payments')
  const results = []
  queue.on('global:completed', (_, result) => results.push(result))
  queueAt(2, 'payments').process(async ({ attemptsMade }) => {
    if (attemptsMade < 2) throw new Error('the bank is closed')
    return 'paid'
  })
  await until('it listens', async () => (await queue.client.pubsub('numsub', queue.toKey('completed')))[1] > 0)
  const job = await queue.add({}, { attempts: 3, backoff: 20 })
  assert.equal(await job.finished(), 'paid')
  await until('the event arrives', () => results.length > 0)
  assert.deepEqual(results, ['"paid"'])
  assert.equal((await queue.getJob(job.id)).attemptsMade, 2)
}

await Promise.all([manyWorkers(), prioritiesAndDelays(), retriesAndEvents()])
finish('50 jobs once each; priorities, a delay, removal by pattern, retries and events')
