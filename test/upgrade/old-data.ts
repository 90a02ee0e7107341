import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { ROOT } from './old-build.js'

/** A data directory that the version before levels wrote, with what it had acknowledged. `write-old-data.ts` makes the file. */
export const OLD_DATA_FILE = join(ROOT, 'test', 'upgrade', 'old-data.json.gz')

/** The same of the last version that kept its Raft logs in the database (21932e80). */
export const BEFORE_SEGMENTS_FILE = join(ROOT, 'test', 'upgrade', 'before-segments.json.gz')

export interface OldData {
  /** The content of each file in base64, by its path in the data directory. The identity among them belongs to no real node. */
  readonly files: Readonly<Record<string, string>>
  /** The last acknowledged change of each key; `value` is null after a delete. */
  readonly keys: Readonly<Record<string, { readonly value: string | null, readonly revision: number }>>
}

/** Writes the old data directory to `directory`. */
export function unpackOldData (directory: string, file = OLD_DATA_FILE): OldData {
  const data = JSON.parse(gunzipSync(readFileSync(file)).toString()) as OldData
  for (const [path, content] of Object.entries(data.files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), Buffer.from(content, 'base64'), { mode: 0o600 })
  }
  return data
}

/** The flags with which a lone node runs on `directory`, at ports that the system chooses. */
export const loneFlags = (directory: string): string[] => ['--data', directory, '--port', '0', '--listen', '/ip4/127.0.0.1/tcp/0']
