import type { ClientRequest } from '../../../src/node/store/requests/client-request.ts'
import { RequestBatchPolicy } from '../../../src/node/store/requests/request-batch-policy.ts'
import { expect, suite } from '../../harness.ts'

/** A client's program. With a ticket, it is the claim of a blocking command. */
const programRequest = (ticket?: number): ClientRequest =>
  ({
    write: { op: 'program', program: { steps: [{}], ticket } },
    isCombinable: ticket === undefined,
    bytes: 10,
    batch: 0
  }) as unknown as ClientRequest

suite('the request batch policy', ({ test }) => {
  test('routes claims at once, and does not wait for their clients', () => {
    const policy = new RequestBatchPolicy(4)
    const add = (count: number, ticket?: number): boolean[] =>
      Array.from({ length: count }, () => policy.add(programRequest(ticket), 0))
    add(10)
    for (const request of policy.take(0)) policy.finish(request, 0)
    add(6)
    expect.is(policy.take(0).length, 0, 'four clients have not returned')
    expect.equal(add(4, 1), [false, false, false, false])
    expect.is(policy.take(0).length, 6)
  })
})
