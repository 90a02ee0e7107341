/** The oldest supported version of Node.js, as in `engines` of package.json. It has `zlib.crc32c`. */
export const NODE_JS_MIN = '26.15.1'

/** Orders versions such as `26.9.0` numerically. */
const rankOf = (version: string): number =>
  version.split('.', 3).reduce((rank, part) => 1000 * rank + Number.parseInt(part), 0)

export const isSupportedNodeJs = (version: string): boolean => rankOf(version) >= rankOf(NODE_JS_MIN)
