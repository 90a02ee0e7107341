import { backupCommand } from './backup.js'
import { batchCommand } from './batch.js'
import { checkCommand } from './check.js'
import { completionCommand } from './completion.js'
import { configCommand } from './config.js'
import { delCommand } from './del.js'
import { doctorCommand } from './doctor.js'
import { exportCommand } from './export.js'
import { getCommand } from './get.js'
import { importCommand } from './import.js'
import { incrCommand } from './incr.js'
import { inviteCommand } from './invite.js'
import { joinCommand } from './join.js'
import { leaveCommand } from './leave.js'
import { localCommand } from './local.js'
import { lockCommand } from './lock.js'
import { membersCommand } from './members.js'
import { partitionsCommand } from './partitions.js'
import { publishCommand } from './publish.js'
import { queueCommand } from './queue.js'
import { recoverCommand } from './recover.js'
import { restoreCommand } from './restore.js'
import { revokeCommand } from './revoke.js'
import { scaleCommand } from './scale.js'
import { scanCommand } from './scan.js'
import { scrubCommand } from './scrub.js'
import { setCommand } from './set.js'
import { simCommand } from './sim.js'
import { startCommand } from './start.js'
import { subscribeCommand } from './subscribe.js'
import { tlsCommand } from './tls.js'
import { tokenCommand } from './token.js'
import { topCommand } from './top.js'
import { verifyCommand } from './verify.js'
import { watchCommand } from './watch.js'

/** All commands, in the order of the help. A new one is a file in this folder and a row here. */
export const COMMANDS = {
  start: startCommand,
  join: joinCommand,
  local: localCommand,
  get: getCommand,
  set: setCommand,
  del: delCommand,
  incr: incrCommand,
  scan: scanCommand,
  watch: watchCommand,
  batch: batchCommand,
  lock: lockCommand,
  publish: publishCommand,
  subscribe: subscribeCommand,
  queue: queueCommand,
  check: checkCommand,
  doctor: doctorCommand,
  scrub: scrubCommand,
  top: topCommand,
  members: membersCommand,
  partitions: partitionsCommand,
  config: configCommand,
  scale: scaleCommand,
  leave: leaveCommand,
  recover: recoverCommand,
  backup: backupCommand,
  restore: restoreCommand,
  verify: verifyCommand,
  import: importCommand,
  export: exportCommand,
  token: tokenCommand,
  invite: inviteCommand,
  revoke: revokeCommand,
  tls: tlsCommand,
  sim: simCommand,
  completion: completionCommand
} as const

export type CommandName = keyof typeof COMMANDS

export const isCommandName = (word: string): word is CommandName => Object.hasOwn(COMMANDS, word)

export const COMMAND_NAMES: readonly CommandName[] = Object.keys(COMMANDS).filter(isCommandName)
