import type { Command } from './command.js'

export const SET_COMMANDS: readonly Command[] = []
