/** Turns the methods of `NodeApi` into data and back, for code that treats all rows of `CALLS` or `REPORTS` alike. */
import type { KvErrorDetail } from '../base/index.js'
import { CALLS, REPORTS } from './node-api.js'
import type { ResponseOf, CallMethods, CallName, CallRow, ReportMethods, RequestOf } from './node-api.js'

/** One use of a method in `CALLS`. */
export type ApiCall<Name extends CallName = CallName> = {
  [Each in Name]: {
    readonly name: Each
    readonly request: RequestOf<Each>
    readonly respond: (response: ResponseOf<Each>) => void
  }
}[Name]

/** Cancels a call. Only the callers of cancellable calls see it. */
type Cancel = () => void

const ROWS: { [Name in CallName]: CallRow<RequestOf<Name>, ResponseOf<Name>> } = CALLS

export const rowOf = <Name extends CallName>(name: Name): CallRow<RequestOf<Name>, ResponseOf<Name>> => ROWS[name]

/** A method for each row of `CALLS`. They all lead to `take`, which also gets the object that they were called on. */
export function callMethods<Self>(take: (call: ApiCall, self: Self) => Cancel): CallMethods {
  const methodOf = (name: string) =>
    function (this: Self, ...given: unknown[]): Cancel {
      return take({ name, request: given.slice(0, -1), respond: given.at(-1) } as ApiCall, this)
    }
  return Object.fromEntries(Object.keys(CALLS).map((name) => [name, methodOf(name)])) as unknown as CallMethods
}

/**
 * A method for each row of `REPORTS`. It returns the report of `source`, or the row's `rejection` if `source` gives an
 * error.
 */
export function reportMethods(source: (name: keyof ReportMethods) => ReportMethods | KvErrorDetail): ReportMethods {
  const methodOf = (name: keyof ReportMethods) => (): unknown => {
    const found = source(name)
    return 'code' in found ? REPORTS[name].rejection(found) : found[name]()
  }
  const names = Object.keys(REPORTS) as Array<keyof ReportMethods>
  return Object.fromEntries(names.map((name) => [name, methodOf(name)])) as ReportMethods
}

/** Makes the call on `api`. */
export function invokeCall<Name extends CallName>(api: CallMethods, { name, request, respond }: ApiCall<Name>): Cancel {
  return Reflect.apply(api[name], api, [...request, respond]) as Cancel
}

/** Rejects the call: passes the `rejection` of its row to the callback. */
export function rejectApiCall<Name extends CallName>({ name, respond }: ApiCall<Name>, detail: KvErrorDetail): Cancel {
  respond(rowOf(name).rejection(detail))
  return () => {}
}
