import { tokenRequest } from '../../src/ui/admin/token-request.ts'
import { fromText } from '../../src/ui/keys/bytes.ts'
import { allows } from '../../src/ui/keys/permissions.ts'
import { formatInterval, parseSeconds } from '../../src/ui/parts/times.ts'
import { Principal } from '../../src/server/access/index.ts'
import { expect, suite } from '../harness.ts'

suite('permissions and times in the web UI', ({ test }) => {
  const form = {
    name: ' web ',
    isAdmin: false,
    read: 'motd\n\n',
    write: 'a:*\n b:* ',
    mayRunScripts: false,
    databases: ''
  }

  test('the form for a token becomes its request', () => {
    expect.equal(tokenRequest(form, undefined), { name: 'web', read: ['motd'], write: ['a:*', 'b:*'] })
    expect.equal(tokenRequest({ ...form, databases: '0, 12', mayRunScripts: true }, 60), {
      name: 'web',
      ttl: 60,
      read: ['motd'],
      write: ['a:*', 'b:*'],
      scripts: true,
      db: [0, 12]
    })
    expect.equal(tokenRequest({ ...form, isAdmin: true }, undefined), { name: 'web', admin: true })
  })

  test('databases that are no numbers never become all databases', () => {
    for (const databases of ['one', ',', '1-3'])
      expect.throws(() => tokenRequest({ ...form, databases }, undefined), /must be numbers/)
  })

  test('the web UI allows exactly what the node allows', () => {
    const permissions = { name: 'web', admin: false, read: ['motd', 'ä*'], write: ['a:*', 'lock'], db: [1] }
    const principal = new Principal('web', { ...permissions, isAdmin: false, databases: permissions.db })
    for (const right of ['read', 'write'] as const) {
      for (const db of [0, 1]) {
        for (const text of ['', 'a', 'a:', 'a:1', 'motd', 'motd2', 'lock', 'ä', 'äb']) {
          expect.is(
            allows(permissions, right, db, { kind: 'key', bytes: fromText(text) }),
            principal.may(right, db, Buffer.from(text)),
            text
          )
          expect.is(
            allows(permissions, right, db, { kind: 'prefix', bytes: fromText(text) }),
            principal.authorizePrefix(right, db, Buffer.from(text)) === undefined,
            text
          )
        }
      }
    }
  })

  test('durations are read and written', () => {
    expect.equal(['90', '1.5m', ' 2 h', '1 h 5 min', '5ms', '', '0', '-1', 'soon'].map(parseSeconds), [
      90,
      90,
      7200,
      3900,
      0.005,
      undefined,
      undefined,
      undefined,
      undefined
    ])
    expect.equal([500, 1500, 90_000, 3_601_000, 604_800_000].map(formatInterval), [
      '0.5s',
      '1.5s',
      '1m30s',
      '3601s',
      '7d0h'
    ])
  })
})
