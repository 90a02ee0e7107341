import { BITMAP_COMMANDS } from './bitmaps.js'
import type { Command } from './command.js'
import { EXTENSION_COMMANDS } from './extensions.js'
import { GEO_COMMANDS } from './geo.js'
import { HASH_COMMANDS } from './hashes.js'
import { HYPERLOGLOG_COMMANDS } from './hyperloglog.js'
import { KEY_COMMANDS } from './keys.js'
import { LIST_COMMANDS } from './lists.js'
import { QUEUE_COMMANDS } from './queues.js'
import { SCRIPT_COMMANDS } from './scripting.js'
import { SET_COMMANDS } from './sets.js'
import { SORTED_SET_COMMANDS } from './sorted-sets.js'
import { STREAM_COMMANDS } from './streams.js'
import { STRING_COMMANDS } from './strings.js'

/** The commands, by Redis' command group names. Redis lacks those of the group `gokeydb`. */
export const COMMAND_GROUPS: Readonly<Record<string, readonly Command[]>> = {
  string: STRING_COMMANDS,
  bitmap: BITMAP_COMMANDS,
  hyperloglog: HYPERLOGLOG_COMMANDS,
  geo: GEO_COMMANDS,
  generic: KEY_COMMANDS,
  hash: HASH_COMMANDS,
  list: LIST_COMMANDS,
  set: SET_COMMANDS,
  'sorted-set': SORTED_SET_COMMANDS,
  stream: STREAM_COMMANDS,
  scripting: SCRIPT_COMMANDS,
  gokeydb: [...EXTENSION_COMMANDS, ...QUEUE_COMMANDS]
}

/** All commands that a program may contain, by name. */
export const PROGRAM_COMMANDS: ReadonlyMap<string, Command> = new Map(
  Object.values(COMMAND_GROUPS)
    .flat()
    .map((command) => [command.name, command])
)
