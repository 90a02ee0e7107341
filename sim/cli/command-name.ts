import { basename } from 'node:path'

/** How the user starts the simulator, for hints. Only the package has it as `sim.js`. */
export function commandName(): string {
  if (basename(process.argv[1] ?? '') !== 'sim.js') return 'npm run sim --'
  // npm has put `gokeydb` on the path of this process, which may not be that of the user's shell.
  return process.env['npm_command'] === undefined ? 'gokeydb sim' : 'npx gokeydb sim'
}
