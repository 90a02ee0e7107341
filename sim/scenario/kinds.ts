import { didYouMean, isNodeName, parseDuration } from '../../src/base/index.ts'
import type { Report } from './scenario-error.ts'
import { describe } from './yaml-tree.ts'
import type { Located } from './yaml-tree.ts'

/**
 * What a `Kind` (the parser of one type of value in a scenario file) needs to validate a value, apart from the value
 * itself.
 */
export interface Context {
  readonly report: Report
  /** How many nodes the scenario has. */
  readonly nodes: number
  readonly partitions: number
  /**
   * Whether the node selector `it` is valid here. It selects the node on which the step's event occurred, or else that
   * of the previous step.
   */
  readonly hasIt: boolean
  /** The selectors of the scenario's zones and machines, such as `zone west`. Undefined if they are not known. */
  readonly domains?: readonly string[] | undefined
}

/** A value that was read, or undefined if it is invalid. In that case, the error has already been reported. */
export type Read<Value> = { readonly value: Value } | undefined

/**
 * How one kind of value is read from and written to a scenario's YAML file. Values round-trip: `read` returns what
 * `write` was given.
 */
export interface Kind<Value> {
  /**
   * Parses and validates a YAML value.
   * @param name the value's name in error messages, e.g. `crash.node`
   */
  read(located: Located, name: string, context: Context): Read<Value>
  /** Writes a value on one line, so that it is valid within a YAML flow collection. */
  write(value: Value): string
}

/**
 * The result of parsing a text: its value, or what is wrong with it. `wrong` is the end of a sentence that begins with
 * the value's name.
 */
export type Parsed<Value> = { readonly value: Value } | { readonly wrong: string; readonly hint?: string }

/** Creates the `Kind` (reader and writer) of a value that is written as a single YAML scalar. */
export function textual<Value>(form: {
  readonly expected: string
  readonly parse: (text: string, context: Context) => Parsed<Value>
  readonly write: (value: Value) => string
}): Kind<Value> {
  return {
    read(located, name, context) {
      const parsed: Parsed<Value> =
        located.kind === 'text' ? form.parse(located.text, context) : { wrong: `must be ${form.expected}` }
      if ('value' in parsed) return parsed
      context.report(located.at, `${name} ${parsed.wrong}, found ${describe(located)}${parsed.hint ?? ''}`)
      return undefined
    },
    write: form.write
  }
}

/** An integer from `min` to `max`. */
export function count(min: number, max: number): Kind<number> {
  const expected = `an integer from ${min} to ${max}`
  return textual({
    expected,
    parse: (text) => {
      const value = /^\d{1,15}$/.test(text) ? Number(text) : -1
      return value >= min && value <= max ? { value } : { wrong: `must be ${expected}` }
    },
    write: String
  })
}

export const PARTITIONS_MAX = 1024

/** A valid number of partitions: a power of two. */
export const partitionCount: Kind<number> = textual({
  expected: 'a power of two',
  parse: (given) => {
    const value = /^\d{1,4}$/.test(given) ? Number(given) : 0
    const isPower = value >= 1 && value <= PARTITIONS_MAX && (value & (value - 1)) === 0
    return isPower ? { value } : { wrong: `must be a power of two from 1 to ${PARTITIONS_MAX}` }
  },
  write: String
})

const UNITS_US = { ms: 1000, s: 1_000_000, h: 3_600_000_000 } as const
/** A thousand hours: limits the length of scenarios and the offset of clocks. */
const DURATION_US_MAX = 1000 * UNITS_US.h

function parseDurationUs(text: string): Parsed<number> {
  const ms = parseDuration(text)
  if (ms === undefined)
    return parseDuration(text, 's') === undefined
      ? { wrong: 'must be a duration such as 20us, 150ms or 30s' }
      : { wrong: `needs a unit: ${text}us, ${text}ms or ${text}s` }
  const value = Number((ms * UNITS_US.ms).toPrecision(15))
  if (!Number.isInteger(value)) return { wrong: 'must be an integer number of microseconds' }
  return value <= DURATION_US_MAX ? { value } : { wrong: 'must be at most 1000h' }
}

export function writeDuration(us: number): string {
  if (us % UNITS_US.s === 0) return `${us / UNITS_US.s}s`
  return us % UNITS_US.ms === 0 ? `${us / UNITS_US.ms}ms` : `${us}us`
}

/** A duration in µs, written with a unit, such as `150ms`. */
export const duration: Kind<number> = textual({
  expected: 'a duration such as 20us, 150ms or 30s',
  parse: parseDurationUs,
  write: writeDuration
})

/** A duration that is not 0. */
export const period: Kind<number> = textual({
  expected: 'a duration such as 20us, 150ms or 30s',
  parse: (text) => {
    const parsed = parseDurationUs(text)
    return 'value' in parsed && parsed.value === 0 ? { wrong: 'must be longer than 0' } : parsed
  },
  write: writeDuration
})

/** A duration in integer ms, written with a unit. */
export function milliseconds(min: number, max: number): Kind<number> {
  return textual({
    expected: 'a duration such as 150ms or 2s',
    parse: (text) => {
      const parsed = parseDurationUs(text)
      if ('wrong' in parsed) return parsed
      const value = parsed.value / 1000
      return Number.isInteger(value) && value >= min && value <= max
        ? { value }
        : { wrong: `must be an integer number of milliseconds from ${min}ms to ${max}ms` }
    },
    write: (value) => writeDuration(value * 1000)
  })
}

/** A range of durations in µs, written as `100us..400us`, or as one duration if both ends are equal. */
export const durationRange: Kind<{ readonly min: number; readonly max: number }> = textual({
  expected: 'a range of durations such as 100us..400us',
  parse: (text) => {
    const at = text.indexOf('..')
    const min = parseDurationUs(at === -1 ? text : text.slice(0, at))
    const max = at === -1 ? min : parseDurationUs(text.slice(at + 2))
    if ('wrong' in min || 'wrong' in max) return { wrong: 'must be a range of durations such as 100us..400us' }
    return min.value <= max.value
      ? { value: { min: min.value, max: max.value } }
      : { wrong: 'must begin with the shorter one' }
  },
  write: ({ min, max }) => (min === max ? writeDuration(min) : `${writeDuration(min)}..${writeDuration(max)}`)
})

/** A probability of one in n, as the number n. It is written as `1/50` for 50, and as `never` for 0. */
export const oneIn: Kind<number> = textual({
  expected: 'a ratio such as 1/50, or never',
  parse: (text) => {
    if (text === 'never' || text === '0') return { value: 0 }
    const [, digits] = /^1 ?\/ ?([1-9]\d{0,8})$/.exec(text) ?? []
    return digits === undefined ? { wrong: 'must be a ratio such as 1/50, or never' } : { value: Number(digits) }
  },
  write: (value) => (value === 0 ? 'never' : `1/${value}`)
})

const SIZES = { B: 1, kB: 1000, MB: 1_000_000, KiB: 1024, MiB: 1024 * 1024 } as const

function parseSize(text: string): number | undefined {
  const [, digits, unit] = /^(\d{1,9}) ?(B|kB|MB|KiB|MiB)$/.exec(text) ?? []
  return digits === undefined ? undefined : Number(digits) * SIZES[unit as keyof typeof SIZES]
}

/** A size in bytes, written with a unit, such as `64kB`. */
export const bytes: Kind<number> = textual({
  expected: 'a size such as 1B, 64kB or 64MiB',
  parse: (text) => {
    const value = parseSize(text)
    return value === undefined ? { wrong: 'must be a size such as 1B, 64kB or 64MiB' } : { value }
  },
  write: (value) => {
    const unit = (['MiB', 'MB', 'KiB', 'kB'] as const).find((each) => value > 0 && value % SIZES[each] === 0) ?? 'B'
    return `${value / SIZES[unit]}${unit}`
  }
})

/** A bandwidth in bytes per second, written as `50kB/s`, or as `unlimited` for 0. */
export const bandwidth: Kind<number> = textual({
  expected: 'a bandwidth such as 50kB/s, or unlimited',
  parse: (text) => {
    const value = text === 'unlimited' ? 0 : text.endsWith('/s') ? parseSize(text.slice(0, -2)) : undefined
    return value === undefined ? { wrong: 'must be a bandwidth such as 50kB/s, or unlimited' } : { value }
  },
  write: (value) => (value === 0 ? 'unlimited' : `${bytes.write(value)}/s`)
})

/** A number of operations per second, written as `200/s`. */
export const rate: Kind<number> = textual({
  expected: 'a rate such as 200/s',
  parse: (text) => {
    const [, digits] = /^(\d{1,5}) ?\/ ?s$/.exec(text) ?? []
    return digits === undefined ? { wrong: 'must be a rate such as 200/s' } : { value: Number(digits) }
  },
  write: (value) => `${value}/s`
})

/**
 * The drift of a clock in parts per million, written as `-200ppm`. A clock may run up to ten times too slow or too
 * fast, but never stop or go back.
 */
export const ppm: Kind<number> = textual({
  expected: 'a drift such as 200ppm or -50ppm',
  parse: (text) => {
    const [, digits] = /^([+-]?\d{1,7}) ?ppm$/.exec(text) ?? []
    if (digits === undefined) return { wrong: 'must be a drift such as 200ppm or -50ppm' }
    const value = Number(digits) + 0 // adding 0 turns -0 into 0
    return value >= -900_000 && value <= 9_000_000 ? { value } : { wrong: 'must be from -900000ppm to 9000000ppm' }
  },
  write: (value) => `${value}ppm`
})

export const yesNo: Kind<boolean> = textual({
  expected: 'true or false',
  parse: (text) =>
    text === 'true' || text === 'false' ? { value: text === 'true' } : { wrong: 'must be true or false' },
  write: String
})

export const zoneName: Kind<string> = textual({
  expected: 'the name of a zone',
  parse: (value) => (isNodeName(value) ? { value } : { wrong: 'must be the name of a zone, such as west' }),
  write: writeText
})

/** Creates the reader and writer (`Kind`) of a scenario value that must be one of `words`. */
export function oneOf<Word extends string>(words: readonly Word[]): Kind<Word> {
  const expected = `one of ${words.join(', ')}`
  return textual({
    expected,
    parse: (text) => {
      const value = words.find((word) => word === text)
      return value === undefined ? { wrong: `must be ${expected}`, hint: didYouMean(text, words) } : { value }
    },
    write: String
  })
}

/** Any text of `min` to `max` characters. */
export function text(min: number, max: number): Kind<string> {
  const expected = `text of ${min} to ${max} characters`
  return textual({
    expected,
    parse: (given) =>
      given.length >= min && given.length <= max ? { value: given } : { wrong: `must be ${expected}` },
    write: writeText
  })
}

/**
 * Writes text without quotes if every YAML parser reads it as a string. Otherwise it is written in double quotes, in
 * JSON's notation.
 */
export function writeText(value: string): string {
  const isPlain =
    /^[A-Za-z0-9_](?:[A-Za-z0-9_./]|[+: -](?=[A-Za-z0-9]))*$/.test(value) &&
    !/^(?:null|true|false|yes|no|on|off|[\d._]+(?:e\d+)?|0[xo][\da-f]+)$/i.test(value)
  return isPlain ? value : JSON.stringify(value)
}

/** A list of `min` to `max` items, written on one line. */
export function listOf<Item>(item: Kind<Item>, min: number, max: number): Kind<readonly Item[]> {
  return {
    read(located, name, context) {
      if (located.kind !== 'list' || located.items.length < min || located.items.length > max) {
        context.report(located.at, `${name} must be a list of ${min} to ${max}, found ${describe(located)}`)
        return undefined
      }
      const items = located.items.map((each, index) => item.read(each, `${name}[${index}]`, context))
      const right = items.filter((each) => each !== undefined)
      return right.length === items.length ? { value: right.map(({ value }) => value) } : undefined
    },
    write: (items) => `[${items.map((each) => item.write(each)).join(', ')}]`
  }
}

/** An optional value. If it is undefined, its key is left out of the file. */
export function optional<Value>(kind: Kind<Value>): Kind<Value | undefined> {
  return {
    read: (located, name, context) => kind.read(located, name, context),
    write: (value) => (value === undefined ? '' : kind.write(value))
  }
}

/**
 * Derives a `Kind` (the reader and writer of a scenario value) from another one, by converting between the value as it
 * is written and as it is held in memory.
 */
export function mapped<Held, Written>(
  kind: Kind<Written>,
  toHeld: (written: Written) => Held,
  toWritten: (held: Held) => Written
): Kind<Held> {
  return {
    read(located, name, context) {
      const read = kind.read(located, name, context)
      return read === undefined ? undefined : { value: toHeld(read.value) }
    },
    write: (value) => kind.write(toWritten(value))
  }
}
