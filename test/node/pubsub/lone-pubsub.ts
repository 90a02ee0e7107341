import { PubSub } from '../../../src/node/pubsub/pubsub.js'

/** The publish/subscribe of a node without peers, which needs no turns. */
export const lonePubSub = (): PubSub => new PubSub()
