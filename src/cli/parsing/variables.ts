import { closest } from '../../base/index.ts'
import {
  cleanText,
  errorAt,
  expandHome,
  hasPlaceholder,
  OVERRIDABLE_KEYS,
  PLACEHOLDER_MESSAGE,
  variableOf
} from '../../config/index.ts'
import type { ConfigError } from '../../config/index.ts'

export type Environment = Readonly<Record<string, string | undefined>>

const PREFIX = 'GOKEYDB_'

/**
 * The variables besides those of the configuration's keys. `data` is taken exactly as it is: a key or another server's
 * password may end in a space.
 */
const VARIABLES: Readonly<Record<string, 'text' | 'path' | 'data'>> = {
  GOKEYDB_NODE: 'text',
  GOKEYDB_NODES: 'text',
  GOKEYDB_SIBLING: 'text',
  GOKEYDB_NAME: 'text',
  GOKEYDB_LEAVE: 'text',
  GOKEYDB_INSECURE: 'text',
  GOKEYDB_LOG_LEVEL: 'text',
  GOKEYDB_INVITE: 'text',
  GOKEYDB_URL: 'text',
  GOKEYDB_TOKEN: 'text',
  GOKEYDB_DATA: 'path',
  GOKEYDB_CLIENT_CERT: 'path',
  GOKEYDB_CLIENT_KEY: 'path',
  GOKEYDB_SOURCE_PASSWORD: 'data',
  GOKEYDB_LOCK_KEY: 'data',
  GOKEYDB_LOCK_TOKEN: 'text',
  GOKEYDB_LOCK_DB: 'text'
}
const KNOWN_NAMES = [...Object.keys(VARIABLES), ...Object.keys(OVERRIDABLE_KEYS).map(variableOf)]
/** The variables of this project's tests, which the nodes that they start inherit. */
const TEST_NAME = /^GOKEYDB_(TEST_|BULK_MB$)/

/** The value of one of `VARIABLES`. Undefined if it is unset or empty. */
export function readVariable(env: Environment, name: string): string | undefined {
  const [given = '', kind] = [env[name], VARIABLES[name]]
  const text = kind === 'data' ? given : cleanText(given)
  if (text === '') return undefined
  return kind === 'path' ? expandHome(text) : text
}

/**
 * Whether Kubernetes has set this variable for a Service (`pkg/kubelet/envvars`). For one named `gokeydb-network`, that
 * includes `GOKEYDB_NETWORK_PORT=tcp://…`.
 */
export const isServiceVariable = (env: Environment, name: string): boolean =>
  /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_PROTO|_PORT|_ADDR)?$/.test(name) ||
  (name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(env[name] ?? ''))

/** Finds unknown variables with our prefix, and placeholders. The variables of keys are checked with their keys. */
export function checkVariables(env: Environment): ConfigError[] {
  return Object.entries(env).flatMap(([given, value]) => {
    const name = given.trim().toUpperCase()
    if (value === undefined || !name.startsWith(PREFIX) || TEST_NAME.test(name) || isServiceVariable(env, name))
      return []
    // On Windows, `env` finds a name in any letter case.
    if (!KNOWN_NAMES.includes(name) || env[name] === undefined)
      return errorAt(given, `unknown variable; ${adviseOnName(name.slice(PREFIX.length))}`)
    const isSetting = name in VARIABLES && VARIABLES[name] !== 'data'
    return isSetting && hasPlaceholder(cleanText(value), false) ? errorAt(name, PLACEHOLDER_MESSAGE) : []
  })
}

function adviseOnName(word: string): string {
  const words = KNOWN_NAMES.map((name) => name.slice(PREFIX.length))
  // The key's section is often left out, as in GOKEYDB_SECRET.
  const meant = words.find((each) => `_${each}_`.includes(`_${word}_`)) ?? closest(word, words)
  return meant === undefined ? 'unset it, or see --help for the known ones' : `did you mean ${PREFIX}${meant}?`
}
