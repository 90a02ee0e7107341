// Producers, workers and listeners are at different nodes. With TAGS=1, each queue has a {tag} of its own.
import assert from 'node:assert/strict'
import { FlowProducer, Queue, QueueEvents, UnrecoverableError, Worker } from 'bullmq'
import { ascending, fail, finish, range, until, urlAt } from './common.js'

const hasTags = process.env.TAGS === '1'
const opened = []

function open(Class, tag, node, before, options = {}) {
  const prefix = hasTags ? `{${tag}}` : 'bull'
  const instance = new Class(...before, { connection: { url: urlAt(node) }, prefix, ...options }).on('error', fail)
  opened.push(instance)
  return instance
}
const queueOf = (name, tag = name) => open(Queue, tag, 0, [name])
const workerOf = (name, work, { tag = name, node = 1, ...options } = {}) =>
  open(Worker, tag, node, [name, work], options)
// Read from the first event, so that none is missed while the listener connects.
const eventsOf = (name, tag = name) => open(QueueEvents, tag, 2, [name], { lastEventId: '0' })
const completes = (queue, count) =>
  until(`${queue.name} has completed ${count} jobs`, async () => (await queue.getCompletedCount()) === count)

async function manyWorkers() {
  const queue = queueOf('squares')
  const ran = []
  const square = async ({ data }) => (ran.push(data.number), data.number ** 2)
  for (const node of range(3)) workerOf('squares', square, { node, concurrency: 5 })
  await until('the workers of all nodes are listed', async () => (await queue.getWorkersCount()) === 3)
  await queue.addBulk(range(100).map((number) => ({ name: 'square', data: { number } })))
  await completes(queue, 100)
  assert.deepEqual(ascending(ran), range(100))
  for (const job of await queue.getCompleted()) assert.equal(job.returnvalue, job.data.number ** 2)
  assert.equal((await queue.clean(0, 40)).length, 40)
  await queue.obliterate()
  assert.equal(await queue.getJobCountByTypes(), 0)
}

async function delays() {
  const queue = queueOf('reminders')
  const timestamp = Date.now()
  await queue.addBulk([600, 200, 400].map((delay) => ({ name: 'remind', data: { delay }, opts: { delay, timestamp } })))
  const distant = await queue.add('remind', { delay: 0 }, { delay: 3_600_000 })
  const ran = []
  workerOf('reminders', async ({ data }) => ran.push([data.delay, Date.now() >= timestamp + data.delay]))
  await completes(queue, 3)
  assert.equal(await distant.getState(), 'delayed')
  await distant.promote()
  await completes(queue, 4)
  assert.deepEqual(
    ran,
    [200, 400, 600, 0].map((delay) => [delay, true])
  )
}

async function priorities() {
  const queue = queueOf('tickets')
  // The scores of the large priorities have 16 digits, and equal ones differ only in the last.
  const given = [2_000_000, 5, 2_000_000, 1, 30_000, 5, 2_000_000]
  for (const [index, priority] of given.entries()) await queue.add('ticket', { index }, { priority })
  const ran = []
  workerOf('tickets', async ({ data }) => ran.push(data.index))
  await completes(queue, given.length)
  assert.deepEqual(ran, [3, 1, 5, 4, 0, 2, 6])
}

async function retries() {
  const [queue, events] = [queueOf('payments'), eventsOf('payments')]
  workerOf('payments', async ({ name, attemptsMade }) => {
    if (name === 'stolen') throw new UnrecoverableError('the card is stolen')
    if (name === 'hopeless' || attemptsMade < 2) throw new Error(`attempt ${attemptsMade + 1} has failed`)
    return 'paid'
  })
  const options = { attempts: 3, backoff: { type: 'exponential', delay: 20 } }
  const jobs = await Promise.all(['shaky', 'hopeless', 'stolen'].map((name) => queue.add(name, {}, options)))
  const results = await Promise.all(jobs.map((job) => job.waitUntilFinished(events).catch((error) => error.message)))
  assert.deepEqual(results, ['paid', 'attempt 3 has failed', 'the card is stolen'])
  const stored = await Promise.all(jobs.map(({ id }) => queue.getJob(id)))
  assert.deepEqual(
    stored.map((job) => job.attemptsMade),
    [3, 3, 1]
  )
  assert.deepEqual(await queue.getJobCounts('completed', 'failed'), { completed: 1, failed: 2 })
}

/** A flow changes several queues at once, so they share a tag. */
async function flows() {
  const tag = 'orders'
  const sum = async (job) => Object.values(await job.getChildrenValues()).reduce((a, b) => a + b, job.data.price)
  for (const [node, name] of ['orders', 'parts'].entries()) workerOf(name, sum, { tag, node })
  const part = (price, children) => ({ name: 'part', queueName: 'parts', data: { price }, children })
  const { job } = await open(FlowProducer, tag, 0, []).add({
    name: 'order',
    queueName: 'orders',
    data: { price: 1 },
    children: [part(20), part(300, [part(4000), part(50_000)])]
  })
  assert.equal(await job.waitUntilFinished(eventsOf('orders', tag)), 54_321)
}

async function eventsAndLogs() {
  const [queue, events] = [queueOf('videos'), eventsOf('videos')]
  const seen = []
  for (const name of ['added', 'waiting', 'deduplicated', 'active', 'progress', 'completed'])
    events.on(name, ({ data, returnvalue }) => seen.push([name, data ?? returnvalue].filter(Boolean)))
  const options = { deduplication: { id: 'intro' } }
  const { id } = await queue.add('encode', {}, options)
  await queue.add('encode', {}, options)
  workerOf('videos', async (job) => {
    await job.updateProgress(50)
    await job.log('half of it')
    return { file: 'größe-😀.mp4' }
  })
  await until('the job is reported as completed', () => seen.at(-1)?.[0] === 'completed')
  assert.deepEqual(seen, [
    ['added'],
    ['waiting'],
    ['deduplicated'],
    ['active'],
    ['progress', 50],
    ['completed', { file: 'größe-😀.mp4' }]
  ])
  assert.deepEqual(await queue.getJobLogs(id), { logs: ['half of it'], count: 1 })
}

async function schedules() {
  const queue = queueOf('reports')
  await queue.upsertJobScheduler('often', { every: 100, limit: 3 })
  workerOf('reports', async () => {})
  await completes(queue, 3)
}

/** A worker takes a job, and then disappears. */
async function stalledJobs() {
  const queue = queueOf('exports')
  const { id } = await queue.add('export', {})
  const lost = workerOf('exports', null, { node: 0, lockDuration: 200 })
  assert.equal((await lost.getNextJob('token')).id, id)
  workerOf('exports', async () => 'rescued', { stalledInterval: 200 })
  await completes(queue, 1)
  const { returnvalue, stalledCounter } = await queue.getJob(id)
  assert.deepEqual([returnvalue, stalledCounter], ['rescued', 1])
}

const parts = [manyWorkers, delays, priorities, retries, flows, eventsAndLogs, schedules, stalledJobs]
await Promise.all(parts.map((part) => part()))
await Promise.all(opened.map((instance) => instance.close()))
finish('100 jobs once each; delays, priorities, retries, a flow, events, a schedule and a stalled job')
