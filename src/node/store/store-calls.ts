import { refuseCall } from '../../ports/index.js'
import type { StoreCall } from '../../ports/index.js'
import type { StoreParts } from './store-parts.js'
import { transact } from './transact.js'

/** Passes each call of `StoreApi` to the part that carries it out. */
export class StoreCalls {
  readonly #parts: StoreParts

  constructor (parts: StoreParts) {
    this.#parts = parts
  }

  take (call: StoreCall): void {
    const parts = this.#parts
    switch (call.call) {
      case 'transact': transact(parts, call.transaction, call.options, parts.answers.deferred(call.answer)); return
      default: refuseCall(call, { code: 'not_implemented', feature: call.call })
    }
  }
}
