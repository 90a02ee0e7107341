/**
 * Writes each of the `overrides` in our package.json into the manifests of the installed packages that depend on the overridden package. This script
 * runs after `npm ci` and before `npm pack`.
 *
 * Our tarball bundles its dependencies, but npm ignores the `overrides` of a package that it installs. libp2p asks for p-retry 8, which declares
 * that it needs Node.js 22, and we give it p-retry 7. Without this step, `npm ls` would fail in every project that uses the tarball, and each
 * `npm install` there would ask the registry for p-retry 8 again.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

type Ranges = Record<string, string>

/** Resolves a path relative to the checkout. */
const at = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url))
const read = (path: string): unknown => JSON.parse(readFileSync(at(path), 'utf8'))

const { overrides = {} } = read('package.json') as { overrides?: Ranges }
const { packages } = read('package-lock.json') as { packages: Record<string, { dev?: boolean, dependencies?: Ranges }> }

for (const [name, range] of Object.entries(overrides)) {
  for (const [path, { dev, dependencies }] of Object.entries(packages)) {
    if (path === '' || dev === true || dependencies?.[name] === undefined) continue
    const manifest = read(`${path}/package.json`) as { dependencies: Ranges }
    if (manifest.dependencies[name] === range) continue
    manifest.dependencies[name] = range
    writeFileSync(at(`${path}/package.json`), `${JSON.stringify(manifest, undefined, 2)}\n`)
  }
}
// This file is npm's cache of the manifests, so it has the old ranges. Without it, npm reads the manifests themselves.
rmSync(at('node_modules/.package-lock.json'), { force: true })
