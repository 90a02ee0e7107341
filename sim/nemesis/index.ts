/** Draws random scenarios with faults. Each depends only on its seed. */
export {
  drawScenario,
  leasingScenario,
  lyingScenario,
  movingScenario,
  scalingScenario,
  steadyScenario
} from './draw-scenario.js'
export type { DrawOptions } from './draw-scenario.js'
export { accessScenario, revokingScenario } from './access.js'
export { blocksScenario } from './blocks.js'
export { collectionsScenario } from './collections.js'
export { damagingScenario } from './damage.js'
export { editingScenario } from './edits.js'
export { pubSubScenario } from './pubsub.js'
export { relayingScenario } from './relays.js'
export { namingScenario } from './names.js'
export { withoutCopiesScenario } from './without-copies.js'
export { onSegments } from './segments.js'
export { storeScenario } from './store.js'
export { zonedScenario } from './zones.js'
export { losingScenario } from './losses.js'
export { expectingScenario } from './expect.js'
