/**
 * `npm run suite -- package`: packs the checkout, then installs and uses the archive as a new user would, on the
 * newest Node.js and npm, or with `--older` on the other versions. It also installs the checkout from a git URL, in a
 * project and globally.
 *
 * `npm run suite -- package ARCHIVE` tests an archive that was packed before. The last line is `N passed, N failed`.
 */
import { resolve } from 'node:path'
import { exitWithTotals, reportCheck } from '../checks.ts'
import { checkArchive, CHECKS, checkSameFiles, COMMAND_CHECKS, commitCheckout, packArchive } from './checks.ts'
import type { Checks } from './checks.ts'
import { LIBRARY_CHECKS, TOOL_CHECKS } from './library.ts'
import { InstallSandbox } from './install-sandbox.ts'
import type { Setup } from './install-sandbox.ts'

/**
 * The tested versions of Node.js and npm. The first has the oldest Node.js that `engines` allows. The versions of npm
 * differ in how they treat install scripts.
 */
const OLDER: Setup = { node: '26.15.1', npm: '11', isGlobal: true }
const NEWEST: Setup = { node: '26', npm: '12', isGlobal: false }

/** Runs a check whose result later checks need. Returns undefined if it failed. */
async function step<Result>(name: string, body: () => Promise<Result>): Promise<Result | undefined> {
  let result: Result | undefined
  await reportCheck(name, async () => {
    result = await body()
  })
  return result
}

/** One way to install the package, and what must hold afterwards. */
interface Install {
  readonly setup: Setup
  readonly source: string
  readonly flags: readonly string[]
  readonly checks: Checks
}

const titleOf = ({ setup, source }: Install): string =>
  `Node.js ${setup.node}, npm ${setup.npm}, ${setup.isGlobal ? 'globally' : 'in a project'}, ` +
  `from ${source.startsWith('git+') ? 'a git URL' : 'the archive'}`

async function install({ setup, source, flags }: Install): Promise<InstallSandbox> {
  const sandbox = await InstallSandbox.create(setup)
  await sandbox.install(source, ...flags)
  return sandbox
}

/** The flags are those of `docs/getting-started/install.md`. */
const gitInstalls = (setup: Setup, source: string, archive: string): Install[] =>
  [false, true].map((isGlobal) => ({
    setup: { ...setup, isGlobal },
    source,
    flags: ['--allow-git=root', ...(isGlobal ? ['--install-links'] : [])],
    checks: { ...COMMAND_CHECKS, 'it has the files of the archive': (sandbox) => checkSameFiles(sandbox, archive) }
  }))

const isOlder = process.argv.includes('--older')
const setup = isOlder ? OLDER : NEWEST
const given = process.argv.slice(2).find((word) => word !== '--older')
const archive = given === undefined ? await step('npm pack', packArchive) : resolve(given)
if (archive !== undefined) {
  await reportCheck('the archive is small, and has its notices', () => checkArchive(archive))
  const url = given === undefined ? await step('git commit', commitCheckout) : undefined
  const installs: Install[] = [
    { setup, source: archive, flags: [], checks: { ...CHECKS, ...LIBRARY_CHECKS, ...(isOlder ? {} : TOOL_CHECKS) } },
    ...(url === undefined ? [] : gitInstalls(setup, url, archive))
  ]
  // Fills the cache of `npx`, which concurrent installs of the same tools would damage.
  await InstallSandbox.create(setup)
  const sandboxes = await Promise.all(
    installs.map((each) => step(`${titleOf(each)}: npm install succeeds`, () => install(each)))
  )
  for (const [index, each] of installs.entries()) {
    const sandbox = sandboxes[index]
    if (sandbox === undefined) continue
    console.log(titleOf(each))
    for (const [name, check] of Object.entries(each.checks)) await reportCheck(name, () => check(sandbox))
  }
}
exitWithTotals()
