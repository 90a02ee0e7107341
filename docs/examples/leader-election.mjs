// Of all instances of this program, one does the work. If it stops or fails, the next one takes over.
//
//   node leader-election.mjs NAME
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, GoKeyDbError } from 'gokeydb'

const { GOKEYDB_URL = 'http://localhost:8080', LOCK_TTL_MS = '15000' } = process.env
const name = process.argv[2] ?? `process ${process.pid}`

// With several partitions, as in `npm start`, a fenced write is fastest in a database above 0.
const db = (await connect(GOKEYDB_URL)).database(1)
const stopping = new AbortController()
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stopping.abort())

/** @param {import('gokeydb').Lock} lock */
async function lead(lock) {
  console.log(`${name} leads`)
  while (!lock.signal.aborted) {
    // A leader that was paused may not know yet that it has been replaced. The fence rejects its write.
    console.log(`${name} runs round ${await db.incr('rounds', 1, { fence: lock })}`)
    await sleep(500)
  }
}

const options = {
  holder: name,
  ttl: Number(LOCK_TTL_MS),
  signal: stopping.signal,
  onWaiting: () => console.log(`${name} waits`)
}
while (!stopping.signal.aborted) {
  try {
    await db.lock('leader', lead, options)
  } catch (error) {
    if (!(error instanceof GoKeyDbError)) throw error
    if (error.code === 'aborted') break
    console.log(`${name} does not lead: ${error.message}`)
    await sleep(1000)
  }
}
await db.close()
