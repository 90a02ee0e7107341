/**
 * Shorthands for valibot schemas, for the fields of requests and for responses. Each takes a description and an example
 * for the OpenAPI document. A schema's error message is written to follow the field's name, as in "must be an integer".
 */
import * as v from 'valibot'
import { DATABASE_MAX } from '../../../../protocols/kv/index.ts'
import { TIMEOUT_MS_MAX } from '../../../ports/index.ts'
import { described, named } from '../../../ports/reports/index.ts'
import { statusByCode } from '../response/error-status.ts'
import { EXPECTED_TIMEOUT, expectedSeconds, mustBe, secondsToMs, timeoutToMs } from '../request/fields.ts'

export { nullable, optional } from 'valibot'
export { described }

export type Schema = v.GenericSchema
export type Fields = Readonly<Record<string, Schema>>

/** Sets the error messages of a schema to "must be `expected`, found …" and "is absent; it must be `expected`". */
export const expecting = <Given extends Schema>(schema: Given, expected: string): Given =>
  v.message(schema, ({ input }) => mustBe(expected, input))

const describable =
  <Given extends Schema>(schema: Given) =>
  (description?: string, example?: unknown): Given =>
    described(schema, description, example)

export const string = describable(expecting(v.string(), 'a string'))
export const number = describable(expecting(v.number(), 'a number'))
export const integer = describable(expecting(v.pipe(v.number(), v.integer(), v.minValue(0)), 'an integer'))
export const boolean = describable(expecting(v.boolean(), 'true or false'))
/** A field of a query or a form that need not be UTF-8. The OpenAPI document lists it as a string. */
export const bytes = describable(expecting(v.custom<Buffer>(Buffer.isBuffer), 'a string'))
/** A body that is not text. Without a schema, generated clients give the whole response the type "unknown". */
export const binary = describable(v.pipe(v.string(), v.metadata({ contentMediaType: 'application/octet-stream' })))

export const requiredString = (expected: string, description: string, example: string): v.GenericSchema<string> =>
  described(expecting(v.string(), expected), description, example)

export const integerBetween = (
  least: number,
  most: number,
  expected = `an integer from ${least} to ${most}`
): v.GenericSchema<number> => expecting(v.pipe(v.number(), v.integer(), v.minValue(least), v.maxValue(most)), expected)

/**
 * A number, or a string with units. The handler gets ms.
 * @param bare the valid numbers, for the OpenAPI document
 * @param toMs returns undefined for an invalid value
 */
const duration = (
  bare: v.GenericSchema<number>,
  toMs: (given: unknown) => number | undefined
): v.GenericSchema<number | string, number> =>
  v.pipe(
    v.union([bare, string('A duration with units, such as `500ms`, `30s` or `1h30m`.')]),
    v.check((given) => toMs(given) !== undefined),
    v.transform((given) => toMs(given)!)
  )

/** A positive duration whose bare number means seconds. The handler gets integer ms: at least 1, at most `msMax`. */
export function seconds(
  msMax: number,
  description?: string,
  example?: number
): v.GenericSchema<number | string, number> {
  const bare = v.pipe(v.number(), v.gtValue(0), v.maxValue(msMax / 1000))
  const schema = duration(bare, (given) => secondsToMs(given, msMax))
  return described(expecting(schema, expectedSeconds(msMax)), description, example)
}

export const picklist = <const Word extends string>(...words: Word[]): v.GenericSchema<Word> =>
  expecting(v.picklist(words), words.map((word) => `"${word}"`).join(' or '))

export const array = <Item extends Schema>(items: Item, description?: string): v.ArraySchema<Item, undefined> =>
  described(expecting(v.array(items), 'a list'), description)

export const object = <Given extends Fields>(
  fields: Given,
  description?: string,
  example?: object
): v.ObjectSchema<Given, undefined> => described(v.object(fields), description, example)

export const namedObject = (name: string, ...shape: Parameters<typeof object<Fields>>): Schema =>
  named(name, object(...shape))

export const record = (values: Schema): Schema => v.record(v.string(), values)
export const union = (...schemas: Schema[]): Schema => v.union(schemas)
export const namedUnion = (name: string, ...schemas: Schema[]): Schema => named(name, union(...schemas))

export const optionalField = <Given extends Schema>(
  ...field: Parameters<typeof described<Given>>
): v.OptionalSchema<Given, undefined> => v.optional(described(...field))

/** The schema of the optional `timeout` field. A request without it gets the node's `timeoutMsDefault`. */
export const timeout = v.optional(
  described(
    expecting(duration(integerBetween(1, TIMEOUT_MS_MAX, EXPECTED_TIMEOUT), timeoutToMs), EXPECTED_TIMEOUT),
    'The deadline, in ms or with a unit. The default is 5000.',
    10_000
  ),
  5000
)

export const database = integerBetween(0, DATABASE_MAX)

export const errorDetailSchema = namedObject('ErrorDetail', {
  code: picklist(...Object.keys(statusByCode).filter((code) => code !== 'keys_apart')),
  message: string(),
  outcome: described(picklist('unchanged', 'unknown'), '`unknown`: the write may or may not take effect.')
})

export const errorSchema = namedObject('Error', { error: errorDetailSchema })
