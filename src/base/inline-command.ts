/** Inline commands: one line of words, as people type them in telnet or redis-cli. */

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\x07' }
/** A word: plain characters, and then perhaps one part in quotes, which must end the word. */
const WORD = /([^ \t\r"']*)(?:"((?:[^"\\]|\\[^])*)"|'((?:\\'|\\(?!')|[^'\\])*)')?(?:[ \t\r]+|$)/y

/**
 * Splits a line into words, or returns undefined if its quotes do not match.
 * @param line in Latin-1, without its line feed
 */
export function splitInline(line: string): string[] | undefined {
  const words: string[] = []
  for (WORD.lastIndex = line.search(/[^ \t\r]|$/); WORD.lastIndex < line.length;) {
    const found = WORD.exec(line)
    if (found === null) return undefined
    const [, plain = '', double = '', single = ''] = found
    words.push(plain + double.replace(/\\(x[\da-fA-F]{2}|[^])/g, unescaped) + single.replaceAll("\\'", "'"))
  }
  return words
}

const unescaped = (_all: string, escape: string): string =>
  escape.length === 3 ? String.fromCharCode(Number.parseInt(escape.slice(1), 16)) : (ESCAPES[escape] ?? escape)
