import { partitionCountProblem } from '../base/index.js'
import { TIMEOUT_MS_MAX, keyProblem, valueProblem } from '../ports/index.js'
import type { Consistency } from '../../protocols/kv/messages.js'
import { Refusal, badRequest, quote } from './refusal.js'

/** Refuses a key that is absent or not valid (`keyProblem`). */
export function checkKey (key: Buffer | undefined): Buffer | Refusal {
  if (key === undefined) return badRequest('key', 'is absent')
  const problem = keyProblem(key)
  return problem === undefined ? key : new Refusal(problem)
}

/** Refuses a value that is absent or not valid (`valueProblem`). An empty value is valid. */
export function checkValue (value: Buffer | undefined): Buffer | Refusal {
  if (value === undefined) return badRequest('value', 'is absent; "value=" means an empty one')
  const problem = valueProblem(value)
  return problem === undefined ? value : new Refusal(problem)
}

/** Parses `?timeout=`, the timeout of a request in ms. Returns `timeoutMsDefault` if the parameter is absent. */
export function checkTimeout (text: Buffer | undefined, timeoutMsDefault: number): number | Refusal {
  if (text === undefined) return timeoutMsDefault
  const digits = text.toString('latin1', 0, 16)
  const timeoutMs = Number(digits)
  if (!/^[0-9]{1,5}$/.test(digits) || timeoutMs < 1 || timeoutMs > TIMEOUT_MS_MAX) {
    return badRequest('timeout', `must be a whole number of milliseconds, 1 to ${TIMEOUT_MS_MAX}`)
  }
  return timeoutMs
}

/** Parses `?after=`, an epoch (version) of the cluster map. The value 0 is allowed, and is lower than every epoch. */
export function checkEpoch (text: Buffer): number | Refusal {
  const epoch = /^[0-9]{1,16}$/.test(text.toString('latin1', 0, 17)) ? Number(text.toString('latin1')) : NaN
  return Number.isSafeInteger(epoch) ? epoch : badRequest('after', 'must be the epoch of a cluster map, a whole number')
}

/** Parses a number of partitions, and refuses one that no cluster can have. */
export function checkPartitions (text: Buffer | undefined): number | Refusal {
  if (text === undefined) return badRequest('partitions', 'is absent; say how many there shall be: partitions=8')
  const digits = text.toString('latin1', 0, 16)
  const count = /^[0-9]+$/.test(digits) ? Number(digits) : NaN
  const problem = partitionCountProblem(count)
  return problem === undefined ? count : badRequest('partitions', `${problem}, found ${quote(text.toString())}`)
}

export function checkConsistency (text: Buffer | undefined): Consistency | Refusal {
  if (text === undefined) return 'linearizable'
  const name = text.toString('latin1', 0, 16)
  return name === 'local' || name === 'linearizable' ? name : badRequest('consistency', 'must be "linearizable" or "local"')
}

export function refuseTtl (): Refusal {
  return new Refusal({ code: 'not_implemented', feature: 'ttl' })
}
