import { posix } from 'node:path'

/**
 * A cited document, perhaps followed by quoted headings in it, such as `docs/internals/measurements.md`, "Connection
 * cost".
 */
const CITATION = /(?<![\w./-])([\w./-]+\.md)\b`?((?:,? (?:and )?"[^"]+")*)/g

/**
 * All wrong citations in the texts, one line for each. A citation is wrong if its path leads to no document, either
 * from the citing text's directory or from the root, or if the document lacks the quoted heading. Web addresses are
 * ignored.
 * @param texts all texts, including the documents, by path from the root
 */
export function findWrongCitations(texts: ReadonlyMap<string, string>): string[] {
  const wrong: string[] = []
  for (const [path, text] of texts) {
    for (const [, document = '', quoted = ''] of inOneLine(text).matchAll(CITATION)) {
      const found = [posix.join(posix.dirname(path), document), posix.normalize(document)].flatMap(
        (each) => texts.get(each) ?? []
      )
      if (found.length === 0) wrong.push(`${path}: ${document} is not there`)
      else {
        const headings = new Set(found.flatMap(headingsOf))
        for (const [, heading = ''] of quoted.matchAll(/"([^"]+)"/g))
          if (!headings.has(heading)) wrong.push(`${path}: ${document} has no heading "${heading}"`)
      }
    }
  }
  return wrong
}

/** A source file that is named in backquotes, such as `src/node/driver.ts` or `driver.ts`. */
const SOURCE_FILE = /`([\w.][\w./-]*\.(?:tsx?|proto))`/g

/**
 * Returns one message for each source file that is mentioned in backticks but does not exist. A mention may be a path
 * relative to the mentioning file, or a suffix of a path.
 * @param texts the contents of the project's files, by path
 */
export function findMissingSources(texts: ReadonlyMap<string, string>): string[] {
  const endings = new Set(
    [...texts.keys()].flatMap((path) => path.split('/').map((_, index, parts) => parts.slice(index).join('/')))
  )
  return [...texts].flatMap(([path, text]) =>
    [...text.matchAll(SOURCE_FILE)]
      .filter(([, file = '']) => !endings.has(file) && !texts.has(posix.join(posix.dirname(path), file)))
      .map(([, file = '']) => `${path}: ${file} is not there`)
  )
}

/** Joins the lines of a text, because a citation may continue on a comment's next line. Also removes web addresses. */
const inOneLine = (text: string): string =>
  text.replaceAll(/https?:\/\/\S+/g, '').replaceAll(/\s*\n\s*(?:\* |\/\/ |# +)?/g, ' ')

/** Headings, and words in bold or italics at the beginning of a paragraph or list item. */
function headingsOf(document: string): string[] {
  const found = [...document.matchAll(/^#+ (.+)$/gm), ...document.matchAll(/^(?:- |\d+\. )?\*{1,2}([^*]+)\*/gm)]
  return found.map(([, heading = '']) => heading.replaceAll('`', '').replace(/[.:]$/, ''))
}
