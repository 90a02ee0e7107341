/** Scenarios for the simulator, as data and as YAML files. */
export { segmentsProblem } from './contradictions.js'
export { lateMax } from './late.js'
export { padded, unpadded } from './padding.js'
export { formatProblem, readScenario } from './read.js'
export type { Problem } from './read.js'
export type { Action, AnswerExpectation, Check, CrashLoss, DiskFault, NodeSelector } from './actions.js'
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
