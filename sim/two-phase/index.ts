/** Clients and checks of transactions across partitions (`../README.md`, "Two-phase commit"). */
export { findAnomalies, type ListOperation, type ListTransaction } from './anomalies.js'
export { hasTwoPhaseSteps, TwoPhaseRun } from './two-phase-run.js'
