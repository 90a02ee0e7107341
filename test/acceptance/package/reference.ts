/** The API reference. `npm run suite -- api` writes it, and the suite `package` checks that it is up to date. */
import { join } from 'node:path'
import { packagesOf } from '../fetched.js'
import { outputOf, start } from './stranger.js'

export const REFERENCE = 'docs/reference/library.md'

/** @throws {Error} if something public has no docstring */
export const generateReference = async (): Promise<string> =>
  `${await outputOf(start([process.execPath, join(await packagesOf('package'), 'reference.js')], process.cwd()))}\n`
