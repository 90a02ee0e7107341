export * from './codec.js'
export {
  decodeConfiguration,
  encodeConfiguration,
  findConfigurationProblem,
  readConfiguration,
  readMembers,
  writeConfiguration
} from './configuration.js'
export * from './limits.js'
export { decodeHardState, decodeLogEntries, encodeHardState, writeLogEntries } from './log.js'
export * from './messages.js'
