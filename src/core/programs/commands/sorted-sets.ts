import type { Command } from './command.js'

export const SORTED_SET_COMMANDS: readonly Command[] = []
