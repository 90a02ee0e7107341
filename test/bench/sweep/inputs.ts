import { hash, randomBytes } from 'node:crypto'

const POOL_BYTES = 4 * 1024 ** 2
let pool: string | undefined

export const randomBelow = (limit: number): number => Math.floor(Math.random() * limit)

/** A text of up to 2 MiB that compresses badly, and needs no escaping. */
export function randomText(length: number): string {
  pool ??= randomBytes(0.75 * POOL_BYTES).toString('base64url')
  const start = randomBelow(POOL_BYTES - length)
  return pool.slice(start, start + length)
}

/** Pads a number, so that keys and members are in the order of their numbers. */
export const padded = (number: number): string => String(number).padStart(7, '0')

export const formatCount = (count: number): string => count.toLocaleString('en-US')

/** The sizes and names of a sweep's data. Each seed but 0 changes all of them, so that no code can be tuned to them. */
export class Inputs {
  /** The beginning of every key. */
  readonly prefix: string
  /** How much data the rows of bulk work move. */
  readonly bulkBytes: number
  readonly #seed: number

  constructor(seed: number, bulkBytes: number) {
    this.#seed = seed
    this.prefix = seed === 0 ? '' : `${hash('sha1', String(seed)).slice(0, 1 + 24 * this.#fraction('prefix'))}:`
    this.bulkBytes = this.size(bulkBytes)
  }

  /** Between 0.7 and 1.4 times `nominal`, and the same at each call. */
  size(nominal: number): number {
    return this.#seed === 0 ? nominal : Math.round(nominal * 2 ** (this.#fraction(nominal) - 0.5))
  }

  #fraction(subject: string | number): number {
    return hash('sha1', `${this.#seed} ${subject}`, 'buffer').readUInt32BE() / 2 ** 32
  }
}
