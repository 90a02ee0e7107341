/** Scenarios for the simulator, as data and as YAML files. */
export { validateForSegments } from './contradictions.js'
export { lateMax } from './late.js'
export { padValue, unpadValue } from './padding.js'
export { formatError, readScenario } from './read.js'
export type { ScenarioError } from './read.js'
export type { Action, ResponseExpectation, Check, CrashLoss, DiskFault, NodeSelector } from './actions.js'
export type {
  ClientLoad,
  Clock,
  DiskSpeed,
  Expectation,
  Scenario,
  Step,
  StoreLoad,
  TriggerEvent,
  When,
  Workload
} from './scenario.js'
export { WORKLOADS } from './scenario.js'
export { nodeNames } from './selector.js'
export { EVENTS } from './step-form.js'
export { writeScenario } from './write.js'
export { DEPLOY_ORDERS, DEPLOY_STOPS } from './faults.js'
