import { lines } from '../mutant.js'
import type { Mutant } from '../mutant.js'

/**
 * Bugs in forwarding requests to masters, and in the responses to clients. They are planted to test whether the
 * simulator finds them.
 */
export const routingMutants: readonly Mutant[] = [
  {
    id: 'unknown-reported-as-unchanged',
    area: 'routing',
    about: 'A write that may be in a log is reported as "unchanged" when it times out.',
    breaks: 'a client is never told a wrong outcome',
    file: 'src/node/requests/gateway.ts',
    find: "} else if (uncertain || stage !== 'idle') {",
    replace: "} else if (uncertain && stage === 'done') {",
    scenario: 'unknown-outcome',
    seedsMax: 20
  },
  {
    id: 'lost-mastership-is-certain',
    area: 'routing',
    about: 'A write whose master was deposed is reported as "unchanged".',
    breaks: 'a client is never told a wrong outcome',
    file: 'src/node/requests/gateway.ts',
    find: 'if (isWrite) request.uncertain = true',
    replace: 'if (isWrite && request.attempts < 0) request.uncertain = true',
    scenario: 'unknown-outcome',
    seedsMax: 300
  },
  {
    id: 'lost-connection-is-certain',
    area: 'routing',
    about: 'A forwarded write whose connection broke is reported as "unchanged".',
    breaks: 'a client is never told a wrong outcome',
    file: 'src/node/requests/gateway.ts',
    find: lines('this.#markUnreached(request.target)', '    request.uncertain = true'),
    replace: 'this.#markUnreached(request.target)',
    seedsMax: 300
  },
  {
    id: 'retry-with-a-new-sequence',
    area: 'routing',
    about: 'A write that is forwarded again gets a new number, so that both attempts are applied.',
    breaks: 'a write is applied at most once',
    file: 'src/node/requests/gateway.ts',
    find: 'command: createCommand(sequence, write, request.beganMs),',
    replace: 'command: createCommand(sequence + (id - firstId) * 2 ** 20, write, request.beganMs),',
    more: [
      {
        file: 'src/node/requests/client-request.ts',
        find: lines('id = 0', '  target: PeerId | undefined'),
        replace: lines('id = 0', '  firstId = 0', '  target: PeerId | undefined')
      },
      {
        file: 'src/node/requests/gateway.ts',
        find: 'const { id, partition, deadlineMs, key, ',
        replace: 'const { id, firstId, partition, deadlineMs, key, '
      },
      {
        file: 'src/node/requests/gateway.ts',
        find: 'this.#forwarded.add(request, this.nextId(), peer, nowMs)',
        replace: lines(
          'this.#forwarded.add(request, this.nextId(), peer, nowMs)',
          '    if (request.firstId === 0) request.firstId = request.id'
        )
      }
    ],
    scenario: 'retry-across-master-change',
    seedsMax: 300
  },
  {
    id: 'stale-master-hint-loops',
    area: 'routing',
    about: 'A request is sent again to the slave that has just named its master, instead of to that master.',
    breaks: 'every node serves every key',
    file: 'src/node/requests/gateway.ts',
    find: lines('remember(this.#hints, request.partition, peer)', '          request.attempts = 0'),
    replace: lines(
      'remember(this.#hints, request.partition, request.target ?? peer)',
      '          request.attempts = 0'
    ),
    scenario: 'two-groups',
    seedsMax: 100,
    liveness: true
  },
  {
    id: 'misrouted-accepted',
    area: 'routing',
    about: 'A node passes requests to the wrong one of its partitions, and that partition accepts the writes.',
    breaks: 'a key lives in one partition',
    file: 'src/node/replicas/replica-set.ts',
    find: lines('const owner = this.#owners.at(bucket)', '    return owner === undefined'),
    replace: lines(
      'const owner = this.#self === 2 ? this.#owners.at((bucket >> 1) as Bucket) : this.#owners.at(bucket)',
      '    return owner === undefined'
    ),
    more: [
      {
        file: 'src/node/replicas/proposals/write-admission.ts',
        find: 'if (!machine.owns(work.bucket))',
        replace: 'if (work.bucket < 0)'
      },
      {
        file: 'src/core/kv/state.ts',
        find: '!this.owns(bucket)) return MISROUTED',
        replace: 'this.sealed !== undefined) return MISROUTED'
      },
      {
        file: 'src/core/kv/partition-counters.ts',
        find: 'const count = this.#keyCounts[at]! + keys',
        replace: 'const count = (this.#keyCounts[at] ?? 1) + keys'
      }
    ],
    seedsMax: 50
  },
  {
    id: 'read-of-an-unknown-time',
    area: 'routing',
    about: 'A read that was not confirmed before its deadline is served from the local state.',
    breaks: 'linearizable reads',
    file: 'src/node/replicas/proposals/request-queue.ts',
    find: "work.settle(failed('read_timeout', 'the master confirmed no read index in time'))",
    replace: 'this.#serve(work, LINEARIZABLE)',
    seedsMax: 200
  },
  {
    id: 'waiting-for-a-dial-is-certain',
    area: 'routing',
    about: 'A write that waits for a connection at its deadline is reported as "unchanged", although it is sent later.',
    breaks: 'linearizability',
    file: 'src/node/requests/gateway.ts',
    find: "uncertain || stage !== 'idle'",
    replace: "uncertain || (stage !== 'idle' && (stage === 'local' || request.wasSent))",
    scenario: 'slow-dial',
    seedsMax: 20
  },
  {
    id: 'timed-out-reads-stay',
    area: 'routing',
    about: 'Reads that were not confirmed before their deadline get a response, but never removed from memory.',
    breaks: 'an idle node keeps no data of finished requests',
    file: 'src/node/replicas/proposals/request-queue.ts',
    find: 'if (pending.reads.length === 0) this.#takeReads(pending.id)',
    replace: 'if (pending.reads.length < 0) this.#takeReads(pending.id)',
    more: [
      {
        file: 'src/node/replicas/proposals/request-queue.ts',
        find: 'if (pending[0]?.id === id) return',
        replace: lines(
          'if (pending.some((each) => each.id === id && each.reads.length === 0)) return []',
          '    if (pending[0]?.id === id) return'
        )
      }
    ],
    seedsMax: 50
  },
  {
    id: 'replaced-write-is-dropped',
    area: 'routing',
    about: 'A forwarded write that is sent again replaces the earlier request, which then never gets a response.',
    breaks: 'an idle node keeps no data of finished requests',
    file: 'src/node/replicas/proposals/proposal-tracker.ts',
    find: 'earlier?.settle(SUPERSEDED_BY_RETRY)',
    replace: 'if (earlier?.generation !== work.generation) earlier?.settle(SUPERSEDED_BY_RETRY)',
    scenario: 'forwarded-writes-released',
    seedsMax: 10
  },
  {
    id: 'failed-writes-stay-numbered',
    area: 'routing',
    about:
      'The sequence number of a failed write is never released: the node remembers it, and other nodes cannot drop the results of later writes.',
    breaks: 'an idle node keeps no data of finished requests',
    file: 'src/node/requests/gateway.ts',
    find: 'if (request.write !== undefined) this.#writes.close(request.sequence)',
    replace: "if (request.write !== undefined && response.kind !== 'failed') this.#writes.close(request.sequence)",
    seedsMax: 50
  },
  {
    id: 'partitions-stay-busy',
    area: 'routing',
    about: 'Once a request has waited for a partition, that partition is checked in every turn for ever.',
    breaks: 'an idle node keeps no data of finished requests',
    file: 'src/node/replicas/proposals/request-queues.ts',
    find: 'if (!queue.isBusy) this.#busy.delete(queue)',
    replace: 'if (queue.workCount < 0) this.#busy.delete(queue)',
    seedsMax: 10
  }
]
