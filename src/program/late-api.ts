import type { NodeDriver } from '../node/index.js'
import {
  callMethods,
  NOTIFICATION_FLAGS_DEFAULT,
  passCall,
  refuseApiCall,
  refuseCall,
  reportMethods,
  STARTING,
  storeApiOf
} from '../ports/index.js'
import type { NodeApi } from '../ports/index.js'

/**
 * An API that responds with "not ready" until the driver (the node's main loop) exists. The HTTP server starts first,
 * because the driver announces the server's port.
 */
export function lateApi(driver: () => NodeDriver | undefined): NodeApi {
  const refusal = { kind: 'failed', detail: STARTING } as const
  return {
    store: storeApiOf((call) => {
      const found = driver()
      if (found === undefined) refuseCall(call, STARTING)
      else found.input({ kind: 'store', call })
    }),
    pubsub: {
      subscribe: (subscriber, topics, done) => {
        const found = driver()
        if (found === undefined) done(refusal)
        else found.pubsub.subscribe(subscriber, topics, done)
      },
      unsubscribe: (subscriber, topics, done) => {
        const found = driver()
        if (found === undefined) done?.()
        else found.pubsub.unsubscribe(subscriber, topics, done)
      },
      publish: (publication, options, answer) => {
        const found = driver()
        if (found === undefined) answer(refusal)
        else found.pubsub.publish(publication, options, answer)
      },
      reportLoss: () => driver()?.pubsub.reportLoss(),
      subscriberCount: (topic) => driver()?.pubsub.subscriberCount(topic) ?? 0,
      topics: (kind) => driver()?.pubsub.topics(kind) ?? [],
      topicCount: (kind) => driver()?.pubsub.topicCount(kind) ?? 0,
      notificationFlags: () => driver()?.pubsub.notificationFlags() ?? NOTIFICATION_FLAGS_DEFAULT,
      setNotificationFlags: (flags) => {
        const found = driver()
        return found === undefined ? STARTING : found.pubsub.setNotificationFlags(flags)
      }
    },
    get: (key, options, answer) => {
      const found = driver()
      if (found === undefined) answer(refusal)
      else found.get(key, options, answer)
    },
    getNearby: (request, answer) => {
      const found = driver()
      if (found === undefined) answer(request.keys.map(() => undefined))
      else found.getNearby(request, answer)
    },
    write: (operation, options, answer) => {
      const found = driver()
      if (found === undefined) answer(refusal)
      else found.write(operation, options, answer)
    },
    ...callMethods((call) => {
      const found = driver()
      return found === undefined ? refuseApiCall(call, STARTING) : passCall(found, call)
    }),
    ...reportMethods(() => driver() ?? STARTING),
    // Every request with a token reads the access list, so it is on the fast path too.
    accessList: () => driver()?.accessList()
  }
}
