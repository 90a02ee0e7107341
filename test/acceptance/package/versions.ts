import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** The versions of packages by their paths, such as `node_modules/libp2p/node_modules/uint8arrays`. */
export type Versions = ReadonlyMap<string, string>

interface LockedPackage {
  readonly version: string
  readonly dev?: boolean
  readonly devOptional?: boolean
  readonly optional?: boolean
}

/**
 * Returns the program's runtime dependencies, as listed in a lock file. Optional packages are not among them: npm
 * chooses those for one platform, so they must not be in an archive for all platforms.
 */
export function lockedVersions(lockText: string): Versions {
  const { packages } = JSON.parse(lockText) as { readonly packages: Readonly<Record<string, LockedPackage>> }
  const needed = Object.entries(packages).filter(
    ([path, { dev, devOptional, optional }]) => path !== '' && ![dev, devOptional, optional].includes(true)
  )
  return new Map(needed.map(([path, { version }]) => [path, version]))
}

/**
 * Returns all packages that are installed below a directory. It reads their own manifests, not what npm has recorded
 * about them.
 */
export function installedVersions(root: string): Versions {
  const versions = new Map<string, string>()
  const visit = (folder: string): void => {
    if (!existsSync(join(root, folder))) return
    for (const name of readdirSync(join(root, folder)).filter((entry) => !entry.startsWith('.'))) {
      const path = `${folder}/${name}`
      if (name.startsWith('@')) {
        visit(path)
        continue
      }
      versions.set(
        path,
        (JSON.parse(readFileSync(join(root, path, 'package.json'), 'utf8')) as { readonly version: string }).version
      )
      visit(`${path}/node_modules`)
    }
  }
  visit('node_modules')
  return versions
}

/** Returns one line for each package that is missing, is not expected, or has another version. */
export function differences(tested: Versions, installed: Versions): string[] {
  return [...new Set([...tested.keys(), ...installed.keys()])]
    .sort()
    .filter((path) => tested.get(path) !== installed.get(path))
    .map((path) => `${path}: tested ${tested.get(path) ?? 'none'}, installed ${installed.get(path) ?? 'none'}`)
}
