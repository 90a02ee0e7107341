import { defineCommand } from '../parsing/command.ts'
import { FLAG_OF_KEY, readOptions, START_EXIT_TEXT, START_FLAGS } from '../start/options.ts'
import { OVERRIDABLE_KEYS, variableOf } from '../../config/index.ts'

function otherVariables(): string {
  const others = Object.keys(OVERRIDABLE_KEYS).flatMap((key) => (FLAG_OF_KEY.has(key) ? [] : `  ${variableOf(key)}\n`))
  return `Variables for the keys without a flag, which docs/reference/configuration.md describes:\n${others.join('')}`
}

export const startCommand = defineCommand({
  usage: '[start] [flags]',
  summary: 'starts one node, or one for each core',
  details: `  gokeydb -config=config.yaml -node=node1
      starts one node of the file
  gokeydb --data DIR --port 8081 --listen /ip4/127.0.0.1/tcp/9081 --join 127.0.0.1:9080
      starts a node without a file; without --join it bootstraps a cluster
  gokeydb --nodes auto
      starts a node for each core, with data in DIR/1, DIR/2, …, and restarts those that crash

A flag overrides the environment, which overrides the file, which overrides the default.
With --config, the flags --port, --redis-port, --listen and --announce set this node's own ports and
addresses. Environment variables work differently: they override the file's keys, so a port in a
variable is the first node's, and the others are counted up from it. Lists in variables are
separated by commas.`,
  flags: START_FLAGS,
  notes: `${otherVariables()}\n${START_EXIT_TEXT}`,
  parse(args) {
    for (const word of args.words) args.reject(word, '"start" takes options only')
    // Without its invite, the node would bootstrap a cluster of its own.
    const value = args.variable('GOKEYDB_INVITE')
    return {
      options: { ...readOptions(args), ...(value !== undefined && { invite: { value, source: 'GOKEYDB_INVITE' } }) }
    }
  },
  run: ({ options }, { runNode }) => runNode(options)
})
