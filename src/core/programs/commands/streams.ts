import type { Command } from './command.js'

export const STREAM_COMMANDS: readonly Command[] = []
