import { refuseCall } from '../../ports/index.js'
import type { StoreCall } from '../../ports/index.js'
import type { StoreContext } from './bucket-requests.js'
import { Clearing } from './clear.js'
import { count } from './count.js'
import { Scans } from './scans.js'
import { transact } from './transact.js'
import { writeBlock } from './write-block.js'

/** Passes each call of `StoreApi` to the part that carries it out. */
export class StoreCalls {
  readonly #node: StoreContext
  readonly #scans: Scans

  constructor(node: StoreContext) {
    this.#node = node
    this.#scans = new Scans(node)
  }

  take(call: StoreCall): void {
    const node = this.#node
    switch (call.call) {
      case 'transact':
        transact(node, call.transaction, call.options, node.answers.deferred(call.answer, call))
        return
      case 'block':
        writeBlock(node, call.block, call.options, node.answers.deferred(call.answer, call))
        return
      case 'scan':
        this.#scans.scan(call.request, call.options, node.answers.deferred(call.answer, call))
        return
      case 'clear':
        new Clearing(node, this.#scans, call.options, node.answers.deferred(call.answer, call)).begin(call.request)
        return
      case 'count':
        count(node, call.database, call.options, node.answers.deferred(call.answer, call))
        return
      default:
        refuseCall(call, { code: 'not_implemented', feature: call.call })
    }
  }
}
