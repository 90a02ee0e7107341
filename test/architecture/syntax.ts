import { parseSync, Visitor } from 'oxc-parser'
import type { Argument, Span } from 'oxc-parser'

/** A module that a file imports, re-exports, or loads at run time. */
export interface Specifier {
  /** The path or package name; undefined if it is computed at run time. */
  readonly text: string | undefined
  readonly line: number
}

/** One use of an identifier other than as a property name, or of the keyword `async` or `await`. */
export interface NameUse {
  readonly text: string
  readonly line: number
  /** The property after the dot, as in `Math.random`. */
  readonly property: string | undefined
}

/**
 * Finds the modules that a file imports, and its uses of `names`. Lines start at 1.
 * @throws {SyntaxError} if the source cannot be parsed
 */
export function scanSource(
  path: string,
  source: string,
  names: ReadonlySet<string>
): { specifiers: Specifier[]; uses: NameUse[] } {
  const { program, errors } = parseSync(path, source, { sourceType: 'module' })
  if (errors[0] !== undefined) throw new SyntaxError(`${path}: ${errors[0].message}`)
  const specifiers: Specifier[] = []
  const uses: NameUse[] = []
  // Syntax nodes are visited parent first. A parent notes here which children are property names, and which property is
  // accessed on which object.
  const propertyNames = new Set<Span>()
  const propertyByObject = new Map<Span, string>()
  const lineOf = ({ start }: Span): number => source.slice(0, start).split('\n').length
  const addUse = (text: string, node: Span): void => {
    if (names.has(text) && !propertyNames.has(node))
      uses.push({ text, line: lineOf(node), property: propertyByObject.get(node) })
  }
  const addImport = (node: Span & { source: Argument | null | undefined }): void => {
    if (node.source != null) specifiers.push({ text: literalOf(node.source), line: lineOf(node) })
  }
  const addAsync = (node: Span & { async: boolean }) => node.async && addUse('async', node)
  const skipKey = (node: { key: Span; computed: boolean }) => node.computed || propertyNames.add(node.key)
  new Visitor({
    ImportDeclaration: addImport,
    ImportExpression: addImport,
    TSImportType: addImport,
    ExportAllDeclaration: addImport,
    ExportNamedDeclaration: addImport,
    CallExpression: (node) => {
      if (node.callee.type === 'Identifier' && node.callee.name === 'require')
        addImport({ ...node, source: node.arguments[0] })
    },
    MemberExpression: (node) => {
      if (node.computed) return
      propertyNames.add(node.property)
      propertyByObject.set(node.object, node.property.name)
    },
    Property: skipKey,
    PropertyDefinition: skipKey,
    TSPropertySignature: skipKey,
    Identifier: (node) => addUse(node.name, node),
    FunctionDeclaration: addAsync,
    FunctionExpression: addAsync,
    ArrowFunctionExpression: addAsync,
    AwaitExpression: (node) => addUse('await', node),
    ForOfStatement: (node) => node.await && addUse('await', node)
  }).visit(program)
  return { specifiers, uses }
}

function literalOf(node: Argument): string | undefined {
  if (node.type === 'TemplateLiteral' && node.expressions.length === 0) return node.quasis[0]?.value.cooked ?? undefined
  return node.type === 'Literal' && typeof node.value === 'string' ? node.value : undefined
}
