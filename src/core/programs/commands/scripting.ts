import type { Command } from './command.js'

export const SCRIPT_COMMANDS: readonly Command[] = []
