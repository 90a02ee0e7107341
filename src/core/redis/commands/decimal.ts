/**
 * The arithmetic of `INCRBYFLOAT`. Redis adds numbers as C long doubles and prints 17 decimals, so that 0.1 + 0.2 is
 * 0.3. JavaScript's doubles would give 0.30000000000000004. So this file adds them exactly, and rounds the sum to 17
 * decimals.
 */

/** `digits` × 10 ^ `exponent` */
export type Decimal = { readonly digits: bigint; readonly exponent: number } | 'infinite'

const DECIMALS = 17
/** The largest decimal exponent of a C long double, and the longest text that Redis parses as a long double. */
const EXPONENT_MAX = 4932
const TEXT_BYTES_MAX = 5119
const NUMBER = /^([+-]?)(?=\.?\d)(\d*)(?:\.(\d*))?(?:e([+-]?\d+))?$/i

/** Parses a decimal number. Undefined if the text is not one, or is outside the range of a long double. */
export function parseDecimal(text: string): Decimal | undefined {
  if (text.length > TEXT_BYTES_MAX) return undefined
  if (/^[+-]?inf(?:inity)?$/i.test(text)) return 'infinite'
  const [all, sign, integerPart = '', fraction = '', power = '0'] = NUMBER.exec(text) ?? []
  if (all === undefined) return undefined
  const digits = (integerPart + fraction).replace(/^0+/, '')
  if (digits === '') return { digits: 0n, exponent: 0 }
  const exponent = Number(power) - fraction.length
  return Math.abs(digits.length - 1 + exponent) > EXPONENT_MAX
    ? undefined
    : { digits: BigInt(sign === '-' ? `-${digits}` : digits), exponent }
}

/**
 * Adds two decimals, and formats the sum without an exponent or trailing zeros. Ties are rounded to even. Returns
 * undefined if the sum is out of range.
 */
export function addDecimals(a: Decimal, b: Decimal): string | undefined {
  if (a === 'infinite' || b === 'infinite') return undefined
  const exponent = Math.min(a.exponent, b.exponent, -DECIMALS)
  const exact = a.digits * 10n ** BigInt(a.exponent - exponent) + b.digits * 10n ** BigInt(b.exponent - exponent)
  const [size, unit] = [exact < 0 ? -exact : exact, 10n ** BigInt(-DECIMALS - exponent)]
  const [units, twiceRest] = [size / unit, (size % unit) * 2n]
  const rounded = twiceRest > unit || (twiceRest === unit && units % 2n === 1n) ? units + 1n : units
  const text = String(rounded).padStart(DECIMALS + 1, '0')
  const [integerPart, fraction] = [text.slice(0, -DECIMALS), text.slice(-DECIMALS).replace(/0+$/, '')]
  return integerPart.length > EXPONENT_MAX + 1
    ? undefined
    : `${exact < 0 && rounded > 0 ? '-' : ''}${integerPart}${fraction === '' ? '' : `.${fraction}`}`
}
