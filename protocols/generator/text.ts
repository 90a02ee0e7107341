/** Helpers for the text of generated code. The formatter decides its layout. */

/** The TypeScript source that is generated for one message or enum: its type declarations and its codec. */
export interface Code {
  readonly types: string
  readonly codec: string
}

export const words = (name: string, between: string): string =>
  name.replaceAll(/(?<=[a-z])(?=[A-Z])/g, between).toLowerCase()

export function doc(comment: string | null | undefined): string {
  if (!comment) return ''
  if (comment.length <= 110 && !comment.includes('\n')) return `\n/** ${comment} */\n`
  return `\n/**\n${comment.replaceAll(/^/gm, ' * ')}\n */\n`
}

export const lowerFirst = (name: string): string => `${name.charAt(0).toLowerCase()}${name.slice(1)}`
export const codecName = (name: string): string => `${lowerFirst(name)}Codec`

/** Joins statements, without those that are empty or switched off by a condition. */
export const lines = (...statements: ReadonlyArray<string | false | undefined>): string =>
  statements.filter(Boolean).join('\n')
export const block = (statements: string): string => (statements.includes('\n') ? `{${statements}}` : statements)
