import { posix } from 'node:path'
import protobuf from 'protobufjs'

/** Parses the schemas of these protocols, with their comments. Paths are relative to the repository. */
export function loadSchemas(protocols: readonly string[]): protobuf.Root {
  const root = new protobuf.Root()
  // Skip `options.proto`: protobufjs accepts any option without it, and would need protobuf's own descriptors to parse
  // it.
  root.resolvePath = (origin, target) =>
    target.endsWith('options.proto') ? null : posix.join(posix.dirname(origin), target)
  const paths = protocols.map((protocol) => `protocols/${protocol}/${protocol}.proto`)
  root.loadSync(paths, { alternateCommentMode: true }).resolveAll()
  return root
}
