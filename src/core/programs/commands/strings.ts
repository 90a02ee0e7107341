import type { Command } from './command.js'

export const STRING_COMMANDS: readonly Command[] = []
