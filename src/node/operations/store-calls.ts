import { refuseCall } from '../../ports/index.js'
import type { StoreCall } from '../../ports/index.js'
import { Clearing } from './clear.js'
import { count } from './count.js'
import { Scans } from './scans.js'
import type { StoreParts } from './store-parts.js'
import { transact } from './transact.js'

/** Passes each call of `StoreApi` to the part that carries it out. */
export class StoreCalls {
  readonly #parts: StoreParts
  readonly #scans: Scans

  constructor(parts: StoreParts) {
    this.#parts = parts
    this.#scans = new Scans(parts)
  }

  take(call: StoreCall): void {
    const parts = this.#parts
    switch (call.call) {
      case 'transact':
        transact(parts, call.transaction, call.options, parts.answers.deferred(call.answer, call))
        return
      case 'scan':
        this.#scans.scan(call.request, call.options, parts.answers.deferred(call.answer, call))
        return
      case 'clear':
        new Clearing(parts, this.#scans, call.options, parts.answers.deferred(call.answer, call)).begin(call.request)
        return
      case 'count':
        count(parts, call.database, call.options, parts.answers.deferred(call.answer, call))
        return
      default:
        refuseCall(call, { code: 'not_implemented', feature: call.call })
    }
  }
}
