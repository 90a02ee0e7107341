// Each application gets the URLs of three nodes, asserts its results, and prints one line.
import { setTimeout as sleep } from 'node:timers/promises'

export const URLS = process.argv.slice(2)

/** Picks a URL round-robin. */
export const urlAt = (index) => URLS[index % URLS.length]

/** 0, 1, … `count - 1`. */
export const range = (count) => Array.from({ length: count }, (_, index) => index)

export const ascending = (numbers) => numbers.toSorted((a, b) => a - b)

export async function until(what, condition) {
  const endMs = performance.now() + 30_000
  while (!(await condition())) {
    if (performance.now() > endMs) throw new Error(`not within 30 s: ${what}`)
    await sleep(10)
  }
}

/** For `error` events: the libraries would continue, and hide a rejected command. */
export function fail(error) {
  console.error(error)
  process.exit(1)
}

export function finish(line) {
  console.log(line)
  process.exit(0)
}
