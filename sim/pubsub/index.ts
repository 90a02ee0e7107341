/** Publishers and subscribers on all nodes, and the checks of what they were promised (`../README.md`). */
export { PubSubRun } from './pubsub-run.js'
