import type { Command } from './command.js'

export const HASH_COMMANDS: readonly Command[] = []
