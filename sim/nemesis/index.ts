/**
 * Draws random scenarios with faults. A scenario depends only on its seed, its profiles (features such as zones) and
 * their options.
 */
export { drawScenario, lyingScenario } from './draw-scenario.js'
export { editingScenario } from './edits.js'
export { losingScenario } from './losses.js'
export { PROFILES } from './profiles.js'
export type { ProfileName } from './profiles.js'
export { onSegments } from './segments.js'
export { storeScenario } from './store.js'
export { combineProfiles, drawProfiles, validateProfiles } from './swarm.js'
