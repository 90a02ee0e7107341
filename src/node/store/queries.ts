import type { Query, Transaction } from '../../../protocols/kv/index.js'
import type { PendingRead } from '../replicas/pending-request.js'
import type { ReadMoment } from '../replicas/queue-services.js'
import type { RequestQueue } from '../replicas/request-queue.js'

/** Answers queries at a replica that has the query's bucket, and whose state is as new as the query's consistency needs. */
export class Queries {
  /** Has to settle `work`, now or later. @throws {DiskError | DecodeError} if the state cannot be read; the caller then settles `work` */
  answer (queue: RequestQueue, work: PendingRead, query: Query, moment: ReadMoment): void {
    switch (query.kind) {
      case 'transaction': this.#read(queue, work, query.transaction, moment)
    }
  }

  #read (queue: RequestQueue, work: PendingRead, transaction: Transaction, { isLocal, ageMsMax }: ReadMoment): void {
    const { result, keys } = queue.machine.evaluate(transaction, work.bucket, isLocal ? queue.timeMs : undefined)
    let readBytes = 0
    for (const { stored } of keys) {
      if (!isLocal && queue.waitsForTime(work, stored?.expiresAtMs)) return
      readBytes += stored?.value.length ?? 0
    }
    queue.countRead(readBytes)
    work.settle({ kind: 'query', result: { kind: 'transaction', result }, ageMsMax })
  }
}
