import { isSupportedNodeJs, NODE_JS_MIN } from '../base/index.ts'

/**
 * Returns an error message if this JavaScript runtime cannot run a node, otherwise undefined. Bun cannot, because it
 * lacks the cipher that connections between nodes use.
 */
export function validateRuntime(versions: NodeJS.Dict<string> = process.versions): string | undefined {
  const needs = `a GoKeyDB node needs Node.js ${NODE_JS_MIN} or newer`
  if (versions['bun'] !== undefined)
    return `${needs}, but this is Bun; start it with node. From Bun, gokeydb/client can connect to it`
  return isSupportedNodeJs(versions['node'] ?? '')
    ? undefined
    : `${needs}, but this is ${versions['node']}; install a newer Node.js`
}
