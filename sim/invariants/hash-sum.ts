/**
 * Hashes are added modulo 2^52, so every sum is exact and independent of the order, and any hash can be subtracted
 * again.
 */
const MODULUS = 2 ** 52

export const add = (sum: number, hash: number): number => (sum + hash >= MODULUS ? sum + hash - MODULUS : sum + hash)
export const subtract = (sum: number, hash: number): number => (sum >= hash ? sum - hash : sum - hash + MODULUS)
