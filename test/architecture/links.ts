import { posix } from 'node:path'

/** The target of `[text](target)`, of an image, or of the definition `[name]: target`. */
const LINK = /\]\(([^)\s]+)(?: "[^"]*")?\)|^\[[^\]]+\]: +(\S+)$/gm
const HAS_SCHEME = /^[a-z][a-z+]*:/

const withoutBlocks = (document: string): string => document.replaceAll(/^ *```.*?^ *```$/gms, '')

/** The relative links of a Markdown document, each with the path from the root that it leads to. */
export function extractLinks(path: string, document: string): { link: string; target: string; anchor?: string }[] {
  const prose = withoutBlocks(document).replaceAll(/`[^`]*`/g, 'code')
  return [...prose.matchAll(LINK)]
    .map(([, inline, defined]) => inline ?? defined ?? '')
    .filter((link) => !HAS_SCHEME.test(link))
    .map((link) => {
      const [file = '', anchor] = decodeURI(link).split('#')
      const target = file === '' ? path : posix.join(posix.dirname(path), file)
      return anchor === undefined ? { link, target } : { link, target, anchor }
    })
}

/** The anchors that GitHub gives to a document's headings. A repeated one gets -1, -2 and so on. */
function anchorsOf(document: string): string[] {
  const names = [...withoutBlocks(document).matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    heading
      .replaceAll(/\]\([^)]*\)/g, '')
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-')
  )
  return names.map((name, index) => {
    const earlierCount = names.slice(0, index).filter((each) => each === name).length
    return earlierCount === 0 ? name : `${name}-${earlierCount}`
  })
}

/**
 * All relative links that leave the repository, lead to no file, or name no heading of their document; one line for
 * each.
 * @param documents all Markdown files, by path from the root
 * @param exists whether there is a file or folder at a path from the root
 */
export function findBrokenLinks(documents: ReadonlyMap<string, string>, exists: (path: string) => boolean): string[] {
  return [...documents].flatMap(([path, document]) =>
    extractLinks(path, document).flatMap(({ link, target, anchor }) => {
      if (target.startsWith('..') || !exists(target)) return `${path}: ${link} is not there`
      const linked = documents.get(target)
      if (anchor === undefined || linked === undefined || anchorsOf(linked).includes(anchor)) return []
      return `${path}: ${link} names no heading`
    })
  )
}
