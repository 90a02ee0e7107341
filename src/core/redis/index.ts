/**
 * Runs Redis commands, transactions and scripts on the keys of one partition, and returns their replies and changes. A
 * program is a sequence of steps, and a step is one command or one `MULTI`.
 */
export { runBatch, type CallDeduplicator } from './batch.js'
export { ProgramCounters, type Blocking, type Command, type Host, type Journal } from './commands/command.js'
export { fitsArity } from './commands/command.js'
export { double, formatDouble } from './commands/double.js'
export { isListing, isSameCommand } from './commands/origin-commands.js'
export { COMMAND_GROUPS, PROGRAM_COMMANDS } from './commands/table.js'
export * from './errors.js'
export * from './long/job.js'
export { runJob, type JobEnvironment } from './long/run-job.js'
export { createJobServer } from './long/serve-job.js'
export { readPart, writeParts } from './parts.js'
export * from './reply.js'
export {
  hasWrites,
  keysOfCommand,
  LOGGED_READ_BYTES_MAX,
  onlyPolls,
  PROGRAM_BUDGET,
  runProgram,
  type Conditions
} from './run.js'
export type { ScriptCall, ScriptEngine } from './scripts.js'
export { bytesOf } from './storage/byte-strings.js'
export { ANY_TAG, Keyspace, type Changes } from './storage/keyspace.js'
export { decodeRoot } from './storage/root.js'
export { TreeNode } from './storage/tree-node.js'
export { ReadClock, UnknownTimeError, writeClock, type ProgramTime } from './storage/clocks.js'
export type { ProgramClock, Source, SourceRecord, TreeRecord, TreeSource } from './storage/source.js'
export { countUnread } from './types/consumer-group.js'
export { COST, STEP_WORK_MAX, WorkMeter } from './work-meter.js'
