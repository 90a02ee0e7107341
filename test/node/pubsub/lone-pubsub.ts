import { PubSub } from '../../../src/node/pubsub/pubsub.js'
import { fake, fakeContext } from '../fake-context.js'

/** Creates the `PubSub` of a node without peers or keyspace notifications. It works without a main loop. */
export const lonePubSub = (): PubSub =>
  new PubSub(
    fakeContext({ cluster: { handshakes: { accepted: () => [] } }, scheduler: { requestTurn: () => {} } }),
    fake({})
  )
