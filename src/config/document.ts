import { isAlias, isMap, isScalar, isSeq, LineCounter, parseDocument, visit } from 'yaml'
import type { Alias, Document, ErrorCode, Node } from 'yaml'
import type { Origin } from './config-error.ts'

/** An error in the syntax mentions no setting. */
type Report = (at: Origin, message: string) => void

/** A YAML value with its position in the file. */
export type Located =
  | { readonly kind: 'mapping'; readonly at: Origin; readonly entries: readonly LocatedEntry[] }
  | { readonly kind: 'list'; readonly at: Origin; readonly items: readonly Located[] }
  | { readonly kind: 'scalar'; readonly at: Origin; readonly value: unknown; readonly text?: string | undefined }

export interface LocatedEntry {
  readonly key: string
  readonly keyAt: Origin
  readonly value: Located
}

/** Maximum size of a configuration file, in characters. A larger file is rejected without being parsed. */
const CONFIG_SIZE_MAX = 1024 * 1024
/** Maximum nesting depth of mappings and lists. The configuration format itself needs five levels. */
const DEPTH_MAX = 16
/**
 * Maximum number of values after YAML aliases are expanded. A small file with nested aliases could otherwise exhaust
 * the memory.
 */
const NODES_MAX = 100_000

/**
 * Parses YAML 1.2. Returns undefined if the file is too large, or its syntax is too broken for the values to be
 * checked.
 */
export function readDocument(text: string, file: string, report: Report): Located | undefined {
  const lines = new LineCounter()
  const start: Origin = { source: file, line: 1, column: 1 }
  if (text.length > CONFIG_SIZE_MAX) {
    report(start, `the file has ${text.length} characters; at most ${CONFIG_SIZE_MAX} are allowed`)
    return undefined
  }
  if (text.includes('\0')) {
    report(start, 'the file holds NUL characters, as UTF-16 does; convert it to UTF-8')
    return undefined
  }
  // YAML counts a bare CR as a line break, but the `yaml` package does not.
  const source = text.replace(/\r(?!\n)/g, '\n')
  const document = parseQuietly(source, lines)
  const originAt = (offset: number): Origin => {
    const { line, col } = lines.linePos(offset)
    return { source: file, line: Math.max(line, 1), column: Math.max(col, 1) }
  }
  const space = source.matchAll(UNUSUAL_SPACE).find(([, found]) => found !== undefined)
  if (space !== undefined) {
    const message = 'this is a no-break space or the like, as copied from a web page; replace each with a plain space'
    report(originAt(space.index), message)
    return undefined
  }
  const errors = [...document.errors, ...document.warnings]
  // The `yaml` package often blames another line for a tab.
  const tab = errors.length > 0 ? source.search(/\t(?<=^ *\t)/m) : -1
  if (tab >= 0) report(originAt(tab), 'YAML syntax: this line is indented with a tab; use spaces')
  else for (const { pos, code, message } of errors) report(originAt(pos[0]), describeSyntax(code, message))
  if (errors.length > 0) return undefined
  try {
    return locateAll(document, start, originAt, report)
  } catch (error) {
    if (!(error instanceof TooLargeError)) throw error
    report(start, error.message)
    return undefined
  }
}

/** Captures a character that looks like a space but is none for YAML, unless it is in quotes or in a comment. */
const UNUSUAL_SPACE = /"[^"\n]*"|'[^'\n]*'|#.*|([^\P{Zs} ])/gu

/** Environment variables that make the `yaml` package print everything it parses. No option disables that. */
const DEBUG_VARIABLES = ['LOG_TOKENS', 'LOG_STREAM']

function parseQuietly(text: string, lineCounter: LineCounter): Document.Parsed {
  const hidden = Object.entries(process.env).filter(([name]) => DEBUG_VARIABLES.includes(name))
  for (const [name] of hidden) delete process.env[name]
  try {
    return parseDocument(text, { lineCounter, prettyErrors: false, stringKeys: true, uniqueKeys: false })
  } finally {
    Object.assign(process.env, Object.fromEntries(hidden))
  }
}

/** The `yaml` error codes whose messages are safe to show. Other messages quote the file, and could leak the secret. */
const FIXED_MESSAGES: readonly ErrorCode[] = [
  'BAD_INDENT',
  'BLOCK_AS_IMPLICIT_KEY',
  'BLOCK_IN_FLOW',
  'MISSING_CHAR',
  'MULTILINE_IMPLICIT_KEY'
]

function describeSyntax(code: ErrorCode, message: string): string {
  if (code === 'RESOURCE_EXHAUSTION') return TOO_DEEP
  if (code === 'MULTIPLE_DOCS') return 'the file holds several YAML documents; keep one, without "---" in between'
  if (code === 'NON_STRING_KEY')
    return 'YAML syntax: a key must be text; if this is a placeholder such as {{ NAME }}, nothing has replaced it'
  if (code === 'BAD_DQ_ESCAPE')
    return 'YAML syntax: a backslash in double quotes begins an escape, and this is none; use single quotes'
  if (FIXED_MESSAGES.includes(code)) return `YAML syntax: ${message.trim().replace(/\s+/g, ' ')}`
  return 'YAML syntax: this cannot stand here; check indentation, commas and brackets, and put a value that begins with a sign in quotes'
}

const TOO_DEEP = `the file nests deeper than ${DEPTH_MAX} levels`

class TooLargeError extends Error {}

type OriginAt = (offset: number) => Origin

/** Resolves aliases and reports duplicate keys in one pass. The `yaml` package takes quadratic time for both. */
function resolveAliases(document: Document.Parsed, originAt: OriginAt, report: Report): Map<Alias, Node | undefined> {
  const targets = new Map<Alias, Node | undefined>()
  const anchors = new Map<string, Node>()
  visit(document, {
    Node: (_key, node, path) => {
      // Limits the nesting depth. `path` holds the document, and at most two entries (a mapping and a pair) for each
      // level.
      if (path.length > 2 * DEPTH_MAX + 1) throw new TooLargeError(TOO_DEEP)
      if (isAlias(node)) targets.set(node, anchors.get(node.source))
      else if (node.anchor !== undefined) anchors.set(node.anchor, node)
      if (!isMap(node)) return
      const seen = new Set<unknown>()
      for (const { key } of node.items) {
        if (!isScalar(key)) continue
        if (seen.has(key.value)) report(originAt(key.range?.[0] ?? 0), 'this key is given twice; keep one of them')
        seen.add(key.value)
      }
    }
  })
  return targets
}

/** Converts the tree of the `yaml` package to `Located` and expands aliases, within limits. */
function locateAll(document: Document.Parsed, start: Origin, originAt: OriginAt, report: Report): Located {
  const targets = resolveAliases(document, originAt, report)
  let leftCount = NODES_MAX

  function locate(node: Node | null | undefined, parent: Origin, depth: number): Located {
    if (--leftCount < 0) throw new TooLargeError(`the file expands to more than ${NODES_MAX} values; use fewer aliases`)
    if (depth > DEPTH_MAX) throw new TooLargeError(TOO_DEEP)
    const at = node?.range == null ? parent : originAt(node.range[0])
    if (isAlias(node)) {
      const target = targets.get(node)
      if (target !== undefined) return { ...locate(target, at, depth + 1), at }
      report(
        at,
        '"*" refers to an anchor, but none of that name comes before this; if it begins a value, put that in quotes'
      )
      return { kind: 'scalar', at, value: undefined }
    }
    if (isMap(node)) {
      return { kind: 'mapping', at, entries: node.items.map(({ key, value }) => entry(key, value, at, depth)) }
    }
    if (isSeq(node)) {
      return { kind: 'list', at, items: node.items.map((item) => locate(nodeOf(item), at, depth + 1)) }
    }
    return isScalar(node)
      ? { kind: 'scalar', at, value: node.value, text: node.source }
      : { kind: 'scalar', at, value: null }
  }

  function entry(keyNode: unknown, valueNode: unknown, parent: Origin, depth: number): LocatedEntry {
    const keyAt = isScalar(keyNode) && keyNode.range != null ? originAt(keyNode.range[0]) : parent
    const key = isScalar(keyNode) ? String(keyNode.value) : ''
    const value = locate(nodeOf(valueNode), keyAt, depth + 1)
    // the `yaml` package places an absent value after the colon, possibly on the next line; messages should point to
    // the key
    const empty = value.kind === 'scalar' && value.value === null
    return { key, keyAt, value: empty ? { ...value, at: keyAt } : value }
  }

  return locate(document.contents, start, 0)
}

const nodeOf = (value: unknown): Node | undefined =>
  isAlias(value) || isMap(value) || isSeq(value) || isScalar(value) ? value : undefined

/** Converts a parsed YAML value to a plain JavaScript value, without its positions in the file. */
export function toPlain(located: Located): unknown {
  switch (located.kind) {
    case 'mapping':
      return Object.fromEntries(located.entries.map(({ key, value }) => [key, toPlain(value)]))
    case 'list':
      return located.items.map(toPlain)
    case 'scalar':
      return located.value
  }
}
