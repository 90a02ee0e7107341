/** Turns the methods of `NodeApi` into data and back, for code that treats all rows of `CALLS` or `REPORTS` alike. */
import type { KvErrorDetail } from '../base/index.js'
import { CALLS, REPORTS } from './node-api.js'
import type { AnswerOf, CallMethods, CallName, CallRow, ReportMethods, RequestOf } from './node-api.js'

/** One use of a method in `CALLS`. */
export type ApiCall<Name extends CallName = CallName> = {
  [Each in Name]: {
    readonly name: Each
    readonly request: RequestOf<Each>
    readonly answer: (answer: AnswerOf<Each>) => void
  }
}[Name]

/** Cancels a call. Only the callers of cancellable calls see it. */
type Cancel = () => void

const ROWS: { [Name in CallName]: CallRow<RequestOf<Name>, AnswerOf<Name>> } = CALLS

export const rowOf = <Name extends CallName>(name: Name): CallRow<RequestOf<Name>, AnswerOf<Name>> => ROWS[name]

/** A method for each row of `CALLS`. They all lead to `take`, which also gets the object that they were called on. */
export function callMethods<Self>(take: (call: ApiCall, self: Self) => Cancel): CallMethods {
  const methodOf = (name: string) =>
    function (this: Self, ...given: unknown[]): Cancel {
      return take({ name, request: given.slice(0, -1), answer: given.at(-1) } as ApiCall, this)
    }
  return Object.fromEntries(Object.keys(CALLS).map((name) => [name, methodOf(name)])) as unknown as CallMethods
}

/**
 * A method for each row of `REPORTS`. It returns the report of `source`, or the row's `refusal` if `source` gives an
 * error.
 */
export function reportMethods(source: (name: keyof ReportMethods) => ReportMethods | KvErrorDetail): ReportMethods {
  const methodOf = (name: keyof ReportMethods) => (): unknown => {
    const found = source(name)
    return 'code' in found ? REPORTS[name].refusal(found) : found[name]()
  }
  const names = Object.keys(REPORTS) as Array<keyof ReportMethods>
  return Object.fromEntries(names.map((name) => [name, methodOf(name)])) as ReportMethods
}

/** Makes the call on `api`. */
export function passCall<Name extends CallName>(api: CallMethods, { name, request, answer }: ApiCall<Name>): Cancel {
  return Reflect.apply(api[name], api, [...request, answer]) as Cancel
}

/** Rejects the call: passes the `refusal` of its row to the callback. */
export function refuseApiCall<Name extends CallName>({ name, answer }: ApiCall<Name>, detail: KvErrorDetail): Cancel {
  answer(rowOf(name).refusal(detail))
  return () => {}
}
