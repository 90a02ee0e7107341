import type { NodeDriver } from '../node/index.ts'
import {
  callMethods,
  NOTIFICATION_FLAGS_DEFAULT,
  invokeCall,
  rejectApiCall,
  rejectCall,
  reportMethods,
  STARTING,
  createStoreApi
} from '../ports/index.ts'
import type { NodeApi } from '../ports/index.ts'

const REJECTION = { kind: 'failed', detail: STARTING } as const

/** Responds in place of the driver. */
const STARTING_NODE: Pick<NodeApi, 'get' | 'tryMultiGet' | 'write'> & {
  readonly pubsub: Pick<NodeApi['pubsub'], 'subscribe' | 'unsubscribe' | 'publish' | 'setNotificationFlags'>
} = {
  pubsub: {
    subscribe: (_subscriber, _topics, done) => done(REJECTION),
    unsubscribe: (_subscriber, _topics, done) => done?.(),
    publish: (_publication, _options, callback) => callback(REJECTION),
    setNotificationFlags: () => STARTING
  },
  get: (_key, _options, callback) => callback(REJECTION),
  tryMultiGet: ({ keys }, callback) => callback(keys.map(() => undefined)),
  write: (_operation, _options, callback) => callback(REJECTION)
}

/** Responds with "not ready" until the driver exists. The HTTP server starts first: the driver announces its port. */
export function createDeferredApi(driver: () => NodeDriver | undefined): NodeApi {
  const current = (): typeof STARTING_NODE => driver() ?? STARTING_NODE
  return {
    store: createStoreApi((call) => {
      const found = driver()
      if (found === undefined) rejectCall(call, STARTING)
      else found.input({ kind: 'store', call })
    }),
    pubsub: {
      subscribe: (subscriber, topics, done) => current().pubsub.subscribe(subscriber, topics, done),
      unsubscribe: (subscriber, topics, done) => current().pubsub.unsubscribe(subscriber, topics, done),
      publish: (publication, options, callback) => current().pubsub.publish(publication, options, callback),
      reportLoss: () => driver()?.pubsub.reportLoss(),
      subscriberCount: (topic) => driver()?.pubsub.subscriberCount(topic) ?? 0,
      topics: (kind) => driver()?.pubsub.topics(kind) ?? [],
      topicCount: (kind) => driver()?.pubsub.topicCount(kind) ?? 0,
      notificationFlags: () => driver()?.pubsub.notificationFlags() ?? NOTIFICATION_FLAGS_DEFAULT,
      setNotificationFlags: (flags) => current().pubsub.setNotificationFlags(flags)
    },
    get: (key, options, callback) => current().get(key, options, callback),
    tryMultiGet: (request, callback) => current().tryMultiGet(request, callback),
    write: (operation, options, callback) => current().write(operation, options, callback),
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
