import { createRequire } from 'node:module'
import { join } from 'node:path'
import { cacheOf, packagesOf } from '../fetched.js'

export const CACHE = cacheOf('redis')

/** The folder in which the npm clients can be imported. */
export const packagesFolder = (): Promise<string> => packagesOf('redis')

/** Imports one of the npm clients. */
export async function load<Module>(name: string): Promise<Module> {
  const importHere = createRequire(join(await packagesFolder(), 'package.json'))('./import.cjs') as (
    name: string
  ) => Promise<Module>
  return importHere(name)
}
