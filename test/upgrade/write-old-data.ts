/** `node dist/test/upgrade/write-old-data.js [CHECKOUT [FILE]]` writes an old data directory anew; by default `OLD_DATA_FILE`, with the version before levels (`oldMain`). */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { ask, json, NodeProcess, setKey, temporaryDirectory } from '../process/processes.js'
import { oldMain } from './old-build.js'
import { loneFlags, OLD_DATA_FILE } from './old-data.js'
import type { OldData } from './old-data.js'

const main = oldMain(process.argv[2])
const file = process.argv[3] ?? OLD_DATA_FILE
const directory = temporaryDirectory()
const keys: Record<string, OldData['keys'][string]> = {}
const names = [...Array.from({ length: 60 }, (_, i) => `key ${i}`), '{user:1}name', '{user:1}mail', '{}', 'a{b', 'küche/😀', 'ÿ', 'k'.repeat(1024)]
const start = (): NodeProcess => new NodeProcess([...loneFlags(directory), '--name', 'old', '--partitions', '2'], {}, undefined, [], main)

async function change (http: string, key: string, value: string | null): Promise<void> {
  const { status, body } = await (value === null ? ask(http, 'DELETE', `/delete?key=${encodeURIComponent(key)}`) : setKey(http, key, value))
  if (status !== 200) throw new Error(`${key}: ${status} ${body}`)
  keys[key] = { value, revision: (JSON.parse(body) as { readonly revision: number }).revision }
}

// The first process writes, splits its partitions and stops in order, so that the next one finds its data in the stored state.
let node = start()
let { http } = await node.ready()
for (const key of names) await change(http, key, `first value of ${key}`)
await change(http, 'empty', '')
await change(http, 'large', 'x'.repeat(100_000))
await new NodeProcess(['scale', '4', http], {}, undefined, [], main).exited
if ((await json(http, '/status') as { readonly partitions: { readonly count: number } }).partitions.count !== 4) throw new Error('the partitions were not split')
for (const key of names.slice(0, 20)) await change(http, key, `second value of ${key}`)
for (const key of names.slice(15, 30)) await change(http, key, null)
node.signal('SIGTERM')
await node.exited

// The second process is killed right after its last answer, so that its changes are only in the logs.
node = start()
;({ http } = await node.ready())
for (const key of [...names.slice(0, 5), ...names.slice(25, 35), '{user:1}name', 'only in the log']) await change(http, key, `third value of ${key}`)
for (const key of names.slice(33, 40)) await change(http, key, null)
await node.kill()

const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((path) => statSync(join(directory, path)).isFile() && !/(LOG|LOG\.old|node\.pid)$/.test(path))
const data: OldData = { files: Object.fromEntries(paths.map((path) => [path, readFileSync(join(directory, path), 'base64')])), keys }
writeFileSync(file, gzipSync(JSON.stringify(data), { level: 9 }))
console.log(`${file}: ${paths.join(', ')}; ${Object.keys(keys).length} keys`)
process.exit(0)
