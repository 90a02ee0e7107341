import type { NodeDriver } from '../node/index.js'
import {
  callMethods,
  NOTIFICATION_FLAGS_DEFAULT,
  invokeCall,
  rejectApiCall,
  rejectCall,
  reportMethods,
  STARTING,
  createStoreApi
} from '../ports/index.js'
import type { NodeApi } from '../ports/index.js'

/**
 * An API that responds with "not ready" until the driver (the node's main loop) exists. The HTTP server starts first,
 * because the driver announces the server's port.
 */
export function createDeferredApi(driver: () => NodeDriver | undefined): NodeApi {
  const rejection = { kind: 'failed', detail: STARTING } as const
  return {
    store: createStoreApi((call) => {
      const found = driver()
      if (found === undefined) rejectCall(call, STARTING)
      else found.input({ kind: 'store', call })
    }),
    pubsub: {
      subscribe: (subscriber, topics, done) => {
        const found = driver()
        if (found === undefined) done(rejection)
        else found.pubsub.subscribe(subscriber, topics, done)
      },
      unsubscribe: (subscriber, topics, done) => {
        const found = driver()
        if (found === undefined) done?.()
        else found.pubsub.unsubscribe(subscriber, topics, done)
      },
      publish: (publication, options, callback) => {
        const found = driver()
        if (found === undefined) callback(rejection)
        else found.pubsub.publish(publication, options, callback)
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
    get: (key, options, callback) => {
      const found = driver()
      if (found === undefined) callback(rejection)
      else found.get(key, options, callback)
    },
    tryMultiGet: (request, callback) => {
      const found = driver()
      if (found === undefined) callback(request.keys.map(() => undefined))
      else found.tryMultiGet(request, callback)
    },
    write: (operation, options, callback) => {
      const found = driver()
      if (found === undefined) callback(rejection)
      else found.write(operation, options, callback)
    },
    ...callMethods((call) => {
      const found = driver()
      return found === undefined ? rejectApiCall(call, STARTING) : invokeCall(found, call)
    }),
    ...reportMethods(() => driver() ?? STARTING),
    // These methods call the driver directly, for speed: they are used while serving requests.
    accessList: () => driver()?.accessList(),
    recoveryCount: () => driver()?.recoveryCount() ?? 0,
    loadedScripts: () => driver()?.loadedScripts(),
    isSinglePartition: () => driver()?.isSinglePartition() ?? true
  }
}
