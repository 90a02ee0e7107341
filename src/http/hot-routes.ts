import { answerGet, answerSet } from './answers.js'
import { parseGet } from './data-requests.js'
import type { SetRequest } from './data-requests.js'
import type { HttpShared } from './shared.js'
import { wantsJson } from './media.js'
import { Refusal } from './refusal.js'
import type { Reply } from './reply.js'

/** The handlers of `/get` and `/set`. They are used whether the request was parsed by node:http or by the faster parser in `fast/`. */

/** The reply to a request. With pipelining, the request may have to wait for earlier requests on its connection. */
export interface OrderedReply extends Reply {
  /** Runs `step`, which reads or writes `key`, once this request no longer has to wait for earlier ones on its connection (`RequestOrder.begin`). */
  runInOrder (key: Uint8Array, step: () => void): void
  /** Writes the node's answer. An exception in `write` is a bug, and is logged and answered as an internal error. */
  writeAnswer<Form, Answer> (write: (reply: Reply, form: Form, answer: Answer) => void, form: Form, answer: Answer): void
}

/** @param accept the `Accept` header, which decides whether the answer is the value's bytes or JSON */
export function getValue (reply: OrderedReply, { api, options }: HttpShared, query: Buffer, accept: string | undefined): void {
  const parsed = parseGet(query, options.timeoutMsDefault)
  if (parsed instanceof Refusal) return reply.fail(parsed.detail)
  const { key, timeoutMs, consistency } = parsed
  const form = { key, json: wantsJson(accept), local: consistency === 'local' }
  reply.runInOrder(key, () => {
    api.get(key, { consistency, timeoutMs }, (answer) => { reply.writeAnswer(answerGet, form, answer) })
  })
}

export function setValue (reply: OrderedReply, { api }: HttpShared, parsed: SetRequest | Refusal, timeoutMs: number): void {
  if (parsed instanceof Refusal) return reply.fail(parsed.detail)
  const { key, value } = parsed
  reply.runInOrder(key, () => {
    api.write({ op: 'set', key, value }, { timeoutMs }, (answer) => { reply.writeAnswer(answerSet, key, answer) })
  })
}
