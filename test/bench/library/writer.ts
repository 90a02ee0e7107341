/** A process that sets keys through one client. Each message is a number of seconds, and is answered with a `Round`. */
import { createRequire } from 'node:module'
import { connect } from '../../../src/index.js'

export interface Round {
  readonly count: number
  readonly seconds: number
  readonly cpuUs: number
}

interface Etcd3Package {
  readonly Etcd3: new (options: { hosts: string }) => {
    put(key: string): { value(value: string): PromiseLike<unknown> }
  }
}

const IN_FLIGHT = 64
const KEY_COUNT = 10_000
const VALUE = 'v'.repeat(100)

const [name, url = '', project = ''] = process.argv.slice(2)

async function setterOf(): Promise<(key: string) => PromiseLike<unknown>> {
  if (name === 'connect') {
    const db = await connect(url, { discover: false })
    return (key) => db.set(key, VALUE)
  }
  if (name === 'etcd3') {
    const { Etcd3 } = createRequire(`${project}/`)('etcd3') as Etcd3Package
    const etcd = new Etcd3({ hosts: url })
    return (key) => etcd.put(key).value(VALUE)
  }
  return async (key) => {
    const answer = await fetch(`${url}/set`, {
      method: 'POST',
      body: `key=${key}&value=${VALUE}`,
      headers: { 'content-type': 'application/x-www-form-urlencoded' }
    })
    const text = await answer.text()
    if (!answer.ok) throw new Error(text)
  }
}

const setter = setterOf()

async function write(seconds: number): Promise<Round> {
  const set = await setter
  const [startMs, before] = [performance.now(), process.cpuUsage()]
  let count = 0
  const loop = async (): Promise<void> => {
    for (; performance.now() < startMs + 1000 * seconds; count++)
      await set(`key-${Math.floor(Math.random() * KEY_COUNT)}`)
  }
  await Promise.all(Array.from({ length: IN_FLIGHT }, loop))
  const { user, system } = process.cpuUsage(before)
  return { count, seconds: (performance.now() - startMs) / 1000, cpuUs: user + system }
}

process.on('message', (seconds: number) => {
  void write(seconds)
    .catch(String)
    .then((round) => process.send?.(round))
})
