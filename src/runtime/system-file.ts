import { readFileSync } from 'node:fs'
import { orElse } from '../base/index.ts'

/** The text of a file in `/proc` or `/sys`. Empty on a system that lacks it. */
export const readSystemFile = (path: string): string => orElse('', () => readFileSync(path, 'utf8'))
