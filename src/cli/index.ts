export { readClientCertificate } from './requests/client-certificate.js'
export { onSupervisorGone, runLocal } from './commands/local.js'
export { writeSelfSigned } from './commands/tls.js'
export type { Machine } from './doctor/machine.js'
export { surviveClosedOutput } from './output/closed-output.js'
export { parseCommandLine } from './parsing/command-line.js'
export type { Environment } from './parsing/argument-reader.js'
export type { Host } from './parsing/command.js'
export { runCommandLine } from './run.js'
export { welcomeLines } from './start/welcome-lines.js'
export { START_FLAGS } from './start/options.js'
export type { Options } from './start/options.js'
export { startFailureText } from './start/port-in-use.js'
export { resolveStart } from './start/resolve-start.js'
export type { ReadFile, StartResult, StartSettings } from './start/resolve-start.js'
export { printStartLines } from './start/start-lines.js'
export {
  DECISION_MS_MAX,
  drainMsOf,
  LEAVE_MS_MAX,
  STOP_SIGNALS,
  ShutdownController
} from './start/shutdown-controller.js'
export type { StoppableNode, StopIo, StopSignal } from './start/shutdown-controller.js'
