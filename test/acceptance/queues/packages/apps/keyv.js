import assert from 'node:assert/strict'
import KeyvValkey from '@keyv/valkey'
import Keyv from 'keyv'
import { fail, finish, range, until, urlAt } from './common.js'

const cacheAt = (node, namespace) => new Keyv(new KeyvValkey(urlAt(node)), { namespace }).on('error', fail)
const [writer, reader, other] = [cacheAt(0, 'users'), cacheAt(1, 'users'), cacheAt(2, 'pages')]

const users = range(200).map((id) => ({ id, photo: Buffer.from([id, 0, 255]) }))
const keys = users.map(({ id }) => `user-${id}`)
await Promise.all(users.map((user, at) => writer.set(keys[at], user)))
await other.set('home', 'welcome')
assert.deepEqual(await reader.get(keys), users)

const listed = []
for await (const [key] of reader.iterator()) listed.push(key)
assert.deepEqual(listed.sort(), keys.toSorted())

assert.deepEqual([await reader.delete('user-0'), await writer.delete('user-0')], [true, false])
await writer.set('brief', 'gone soon', 100)
await until('a key expires', async () => !(await reader.has('brief')))

// The keys of a namespace are kept in a set.
await reader.clear()
assert.deepEqual(await writer.get(keys), Array.from(keys).fill(undefined))
assert.equal(await other.get('home'), 'welcome')
finish('200 values are read, listed and cleared through another node; one expires; another namespace stays')
