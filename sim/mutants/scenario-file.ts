import { existsSync } from 'node:fs'
import { join } from 'node:path'

/**
 * The folders with scenario files. The second holds scenarios that are used only to catch mutants (deliberately planted
 * bugs).
 */
const FOLDERS = ['sim/scenarios', 'sim/mutants/scenarios']

/** The path of a scenario's file. The file might not exist. */
export function scenarioFile(root: string, name: string): string {
  const paths = FOLDERS.map((folder) => join(root, folder, `${name}.yaml`))
  return paths.find((path) => existsSync(path)) ?? join(root, 'sim', 'scenarios', `${name}.yaml`)
}
