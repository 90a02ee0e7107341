import { readFileSync } from 'node:fs'

const PAGE = 'docs/how-to/reverse-proxy.md'

/** The ports that the proxy and the three nodes listen on, in the example proxy configurations in `PAGE`. */
const PROXY_PORT = '8000'
const NODE_PORTS = ['8081', '8082', '8083']

/**
 * Returns the proxy configuration in the page's `language` code block, with its ports replaced by ones that are free on
 * this machine.
 */
export function configurationOnPage(language: string, port: number, nodePorts: readonly number[]): string {
  const [, text] = new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'ms').exec(readFileSync(PAGE, 'utf8')) ?? []
  if (text === undefined) throw new Error(`${PAGE} has no configuration for ${language}`)
  const here = new Map([
    [PROXY_PORT, port],
    ...NODE_PORTS.map((known, i) => [known, nodePorts[i % nodePorts.length]!] as const)
  ])
  return text.replace(/\b80\d\d\b/g, (known) => String(here.get(known) ?? known))
}
