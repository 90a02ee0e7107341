// Feature flags that are read from a local copy, which a watch keeps current.
//
//   node feature-flags.mjs NAME PERCENT    turns a flag on for so many percent of the users
//   node feature-flags.mjs                 serves each user's flags: GET /USER
import { createHash } from 'node:crypto'
import { createServer } from 'node:http'
import { connect } from 'gokeydb'
import * as v from 'valibot'

const { GOKEYDB_URL = 'http://localhost:8080', PORT = '3000' } = process.env
const PREFIX = 'flag:'
const Flag = v.object({ percent: v.pipe(v.number(), v.minValue(0), v.maxValue(100)) })

const db = await connect(GOKEYDB_URL)
const store = db.json(Flag)
let flags = new Map()

/**
 * A user's number for a flag never changes, so raising the percentage only adds users.
 * @type {(user: string, name: string) => number}
 */
const numberOf = (user, name) => createHash('sha256').update(`${name} ${user}`).digest().readUInt32BE() % 100

const server = createServer((request, response) => {
  const user = request.url?.slice(1) ?? ''
  const names = [...flags].filter(([name, { percent }]) => numberOf(user, name) < percent).map(([name]) => name)
  response.setHeader('content-type', 'application/json').end(JSON.stringify(names.sort()))
})

async function serve() {
  let next = flags
  for await (const { type, key, value } of store.watch({ prefix: PREFIX, since: 'start' })) {
    // After a reset, all flags come again. The old copy is used until the new one is complete.
    if (type === 'reset') next = new Map()
    else if (type === 'set') next.set(key.slice(PREFIX.length), value)
    else if (type !== 'current') next.delete(key.slice(PREFIX.length))
    else {
      flags = next
      if (!server.listening) server.listen(Number(PORT), () => console.log(`serving on port ${PORT}`))
    }
  }
}

const [name, percent] = process.argv.slice(2)
if (name === undefined) await serve()
else await store.set(PREFIX + name, { percent: Number(percent) })
await db.close()
