import type { Command } from './command.js'

export const KEY_COMMANDS: readonly Command[] = []
