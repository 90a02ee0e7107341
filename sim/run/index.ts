/** Runs a scenario on a simulated cluster, and checks the results. */
export type { Recording, RecordedFault, RecordedOperation } from './recording.js'
export { runScenario } from './run.js'
export type { RunOptions, RunResult } from './run.js'
export type { RunSink } from './run-event-dispatcher.js'
