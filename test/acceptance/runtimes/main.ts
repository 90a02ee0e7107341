/**
 * `npm run suite -- runtimes`: the conformance cases with `gokeydb/client` in Deno and Bun, which come from their
 * makers' npm packages. Chromium runs them in the suite `page`.
 */
import { fileURLToPath } from 'node:url'
import { expect, suite } from '../../harness.js'
import { loneFlags, NodeProcess, temporaryDirectory } from '../../process/processes.js'
import { outputOf, start } from '../package/stranger.js'

const PROGRAM = fileURLToPath(new URL('program.js', import.meta.url))
/** Deno allows the client nothing but the network. */
const COMMANDS = {
  'deno@2.9.6': ['deno', 'run', '--no-lock', '--allow-net'],
  'bun@1.5.0': ['bun', 'run', '--no-install']
}

suite('gokeydb/client', ({ test }) => {
  for (const [runtime, words] of Object.entries(COMMANDS)) {
    test(
      `passes the conformance cases in ${runtime}`,
      async () => {
        const node = new NodeProcess(loneFlags(temporaryDirectory()))
        try {
          const { http } = await node.ready()
          const command = start(['npx', '-y', '-p', runtime, ...words, PROGRAM, http], process.cwd())
          expect.is(await outputOf(command), 'all cases hold')
        } finally {
          await node.kill()
        }
      },
      { limitMs: 300_000 }
    )
  }
})
