import { readdirSync, readFileSync } from 'node:fs'

const TOPS = ['src', 'protocols', 'sim', 'test']

/** All TypeScript files of the project, keyed by their path relative to the working directory. */
export const readSources = (): ReadonlyMap<string, string> => readFiles(TOPS, ['.ts', '.tsx'])

/**
 * All TypeScript files, protobuf schemas, YAML files and documents, keyed by their path relative to the working
 * directory.
 */
export function readTexts(): ReadonlyMap<string, string> {
  const inRoot = ['README.md', 'config.yaml'].map((path) => [path, readFileSync(path, 'utf8')] as const)
  return new Map([...readFiles([...TOPS, 'docs'], ['.ts', '.tsx', '.proto', '.yaml', '.md']), ...inRoot])
}

function readFiles(tops: readonly string[], endings: readonly string[]): ReadonlyMap<string, string> {
  const files = new Map<string, string>()
  for (const top of tops) {
    for (const entry of readdirSync(top, { recursive: true, withFileTypes: true })) {
      const path = `${entry.parentPath}/${entry.name}`.replaceAll('\\', '/')
      if (entry.isFile() && endings.some((ending) => path.endsWith(ending))) files.set(path, readFileSync(path, 'utf8'))
    }
  }
  return files
}
