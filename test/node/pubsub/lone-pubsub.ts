import { PubSub } from '../../../src/node/pubsub/pubsub.js'
import { fake, fakeContext } from '../fake-context.js'

/** The publish/subscribe of a node without peers and without keyspace notifications, which needs no turns. */
export const lonePubSub = (): PubSub =>
  new PubSub(fakeContext({ cluster: { acceptedPeers: [] }, scheduler: { requestTurn: () => {} } }), fake({}))
