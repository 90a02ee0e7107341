import { decodeUtf8, DecodeError } from '../../base/index.js'
import type { KvErrorDetail } from '../../base/index.js'
import { keyBodyBytesMax, readBody } from './body.js'
import { formatOf, parseQuery } from './data-routes.js'
import type { Route } from './data-routes.js'
import type { Exchange, ReportBody } from './exchange.js'
import { checkPartitions, checkTimeout } from './fields.js'
import { formFields, parseForm } from './form.js'
import type { FormFields } from './form.js'
import { parseJsonFields } from './json-body.js'
import { charsetProblem } from './media.js'
import { Refusal, badRequest, quote } from './refusal.js'
import { reportsOverloaded } from './reply.js'
import { jsonBytes } from './to-json.js'

const memberFields = formFields('member', 'timeout')
const recoveryFields = formFields('lost', 'timeout')
const planFields = formFields('partitions', 'timeout')
const timeoutFields = formFields('timeout')

/**
 * `POST /v1/cluster/leave?member=NAME`: the member (default: this node) hands over its replicas and leaves the cluster.
 */
export const leave: Route = changeMember('leave')

/** `POST /v1/cluster/stay?member=NAME`: cancels an earlier `leave` request, so that the member stays in the cluster. */
export const stay: Route = changeMember('stay')

function changeMember(change: 'leave' | 'stay'): Route {
  return (exchange, query) => {
    readFields(exchange, query, memberFields, ([member, timeout]) => {
      const {
        api,
        shared: { options }
      } = exchange
      const name = member === undefined ? undefined : nameOf(member, 'member')
      if (name instanceof Refusal) return exchange.fail(name.detail)
      const timeoutMs = checkTimeout(timeout, options.timeoutMsDefault)
      if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
      api.changeMember(
        name,
        change,
        { timeoutMs },
        answerChange(exchange, { member: name ?? api.status()?.name, leaving: change === 'leave' })
      )
    })
  }
}

/**
 * `POST /v1/cluster/recover?lost=NAME,NAME`: removes members that are permanently lost. Partitions without a quorum
 * continue with the copies that are left.
 */
export function recover(exchange: Exchange, query: string): void {
  readFields(exchange, query, recoveryFields, ([lost, timeout]) => {
    const {
      api,
      shared: { options }
    } = exchange
    const text = lost === undefined ? '' : nameOf(lost, 'lost')
    if (text instanceof Refusal) return exchange.fail(text.detail)
    const names = [
      ...new Set(
        text
          .split(',')
          .map((name) => name.trim())
          .filter((name) => name !== '')
      )
    ]
    if (names.length === 0)
      return exchange.fail(
        badRequest('lost', 'must name the members that are lost for good, separated by commas').detail
      )
    const timeoutMs = checkTimeout(timeout, options.timeoutMsDefault)
    if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
    api.recover(names, { timeoutMs }, answerChange(exchange, { lost: names }))
  })
}

/**
 * `POST /v1/cluster/scale?partitions=COUNT`: begins a plan, which changes the number of partitions to COUNT.
 * `GET /v1/cluster/plan` shows its progress.
 */
export function scale(exchange: Exchange, query: string): void {
  readFields(exchange, query, planFields, ([count, timeout]) => {
    const {
      api,
      shared: { options }
    } = exchange
    const partitions = checkPartitions(count)
    if (partitions instanceof Refusal) return exchange.fail(partitions.detail)
    const timeoutMs = checkTimeout(timeout, options.timeoutMsDefault)
    if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
    api.scale(partitions, { timeoutMs }, answerChange(exchange, { partitions, scaling: true }))
  })
}

/** `POST /v1/cluster/cancel`: cancels the current plan (see `scale`) and reverts what it has done. */
export function cancelPlan(exchange: Exchange, query: string): void {
  readFields(exchange, query, timeoutFields, ([timeout]) => {
    const timeoutMs = checkTimeout(timeout, exchange.shared.options.timeoutMsDefault)
    if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
    exchange.api.cancelPlan({ timeoutMs }, answerChange(exchange, { cancelling: true }))
  })
}

/**
 * `GET /v1/cluster/plan`: the current plan, or the last one. With `?partitions=COUNT`, for administrators: what such a
 * plan would do.
 */
export function plan(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, planFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const partitions = fields[0] === undefined ? undefined : checkPartitions(fields[0])
  if (partitions instanceof Refusal) return exchange.fail(partitions.detail)
  const timeoutMs = checkTimeout(fields[1], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  askCoordinator(exchange, `plan ${partitions} ${timeoutMs}`, (done) => {
    exchange.api.plan({ partitions, timeoutMs }, (answer) => {
      done(() => (answer.kind === 'failed' ? answer.detail : jsonBytes(answer.plan)))
    })
  })
}

/** `GET /v1/cluster/config`: the settings that the cluster follows, and the files and commands that they came from. */
export function config(exchange: Exchange, query: string): void {
  const fields = parseQuery(query, timeoutFields)
  if (fields instanceof Refusal) return exchange.fail(fields.detail)
  const timeoutMs = checkTimeout(fields[0], exchange.shared.options.timeoutMsDefault)
  if (timeoutMs instanceof Refusal) return exchange.fail(timeoutMs.detail)
  askCoordinator(exchange, `settings ${timeoutMs}`, (done) => {
    exchange.api.settings({ timeoutMs }, (report) => {
      done(() =>
        report === undefined ? { code: 'not_ready', reason: 'it belongs to no cluster yet' } : jsonBytes(report)
      )
    })
  })
}

/**
 * A question takes one of its client's places, so only the requests of that client share it. The coordinator computes
 * once for all.
 */
function askCoordinator(
  exchange: Exchange,
  question: string,
  ask: (done: (write: () => ReportBody) => void) => void
): void {
  const {
    client,
    shared: {
      gate: {
        limits: { questions }
      }
    }
  } = exchange
  exchange.report(`${question} for ${client.name}`, async () => {
    if (!questions.take(client, 1)) return reportsOverloaded
    const write = await new Promise(ask).finally(() => {
      questions.release(client, 1)
    })
    return write()
  })
}

/**
 * Returns the callback that answers a request for a change. It sends `done` as JSON if the change is in effect, and
 * otherwise the error.
 */
export function answerChange(exchange: Exchange, done: object): (failure: KvErrorDetail | undefined) => void {
  return exchange.awaitAnswer((failure: KvErrorDetail | undefined) => {
    if (failure !== undefined) exchange.fail(failure)
    else exchange.succeedJson(JSON.stringify(done))
  })
}

/**
 * Reads the fields of a change from the query and from a form or JSON body, because users try both. Ignoring the body
 * would be dangerous: `member` defaults to this node, so a leave request that names another member in its body would
 * make this node leave instead.
 */
export function readFields(
  exchange: Exchange,
  query: string,
  known: FormFields,
  use: (fields: ReadonlyArray<Buffer | undefined>) => void
): void {
  const inQuery = parseQuery(query, known)
  if (inQuery instanceof Refusal) return exchange.fail(inQuery.detail)
  readBody(exchange, keyBodyBytesMax('json'), (body) => {
    const inBody = body.length === 0 ? [] : parseBody(exchange, body, known)
    if (inBody instanceof Refusal) return exchange.fail(inBody.detail)
    const duplicate = known.names.find((_name, index) => inQuery[index] !== undefined && inBody[index] !== undefined)
    if (duplicate !== undefined)
      return exchange.fail(badRequest(duplicate, 'comes twice, in the query and in the body').detail)
    const fields = known.names.map((_name, index) => inQuery[index] ?? inBody[index])
    exchange.act = [
      exchange.act,
      ...known.names.flatMap((name, index) =>
        fields[index] === undefined || name === 'timeout' ? [] : `${name}=${quote(String(fields[index]))}`
      )
    ].join(' ')
    exchange.runInOrder(undefined, () => {
      use(fields)
    })
  })
}

function parseBody(exchange: Exchange, body: Buffer, known: FormFields): Array<Buffer | undefined> | Refusal {
  const format = formatOf(exchange)
  if (format instanceof Refusal) return format
  return (
    charsetProblem(exchange.request.headers['content-type'], format, body) ??
    (format === 'form' ? parseForm(body, known) : parseJsonFields(body, known))
  )
}

export function nameOf(bytes: Buffer, field: string): string | Refusal {
  try {
    return decodeUtf8(bytes)
  } catch (error) {
    if (error instanceof DecodeError) return badRequest(field, 'must be UTF-8')
    throw error
  }
}
