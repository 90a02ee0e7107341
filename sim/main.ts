import { Buffer } from 'node:buffer'
import { runCommand } from './cli/index.js'
import { runMembershipCommand } from './membership/index.js'
import { runLogCommand } from './segment-log/index.js'

// The production code allocates many small buffers. With a larger pool, Node.js reserves memory for them far less
// often.
Buffer.poolSize = 1024 * 1024

// EPIPE: the process that reads the output has closed the pipe (`| head`), so no more output is needed.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error
  process.exit()
})

// `npm run sim` simulates whole clusters; with `membership` only that protocol, and with `segment-log` only one node's
// disk.
const args = process.argv.slice(2)
const output = {
  out: (text: string) => {
    process.stdout.write(text)
  },
  log: (text: string) => {
    process.stderr.write(text)
  }
}
if (args[0] === 'membership') process.exitCode = runMembershipCommand(args.slice(1), output)
else if (args[0] === 'segment-log') process.exitCode = runLogCommand(args.slice(1), output)
else process.exitCode = await runCommand(args)
