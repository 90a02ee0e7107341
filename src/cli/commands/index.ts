/** One command of `gokeydb`. In `start/options.ts`, each flag lists the commands that accept it. */
export interface CommandInfo {
  /** How the command is written, after `gokeydb`. */
  readonly usage: string
  /** A few words for the list of commands, and for the completion in shells. */
  readonly summary: string
  /** Extra text for `gokeydb COMMAND --help`, in lines of at most 130 characters. */
  readonly details?: string
  /** The fixed words that may follow the command. */
  readonly words?: readonly string[]
  /** What else shells complete: the name of a file as an argument, or another command line after `--`. */
  readonly completes?: 'file' | 'command'
}

/** The shells for which `gokeydb completion` writes a script. */
export const SHELLS = ['bash', 'zsh', 'fish'] as const
export type Shell = (typeof SHELLS)[number]

/**
 * All commands. To add one, add a row here, and list the command under each of its flags in `start/options.ts`. The
 * compiler then requires a parser for its arguments in `READERS` (`command-line.ts`). The command is run from
 * `src/program/program.ts`. Help, shell completion and flag validation need no change.
 */
export const COMMANDS = {
  start: {
    usage: '[start] [flags]',
    summary: 'starts one node',
    details: `  gokeydb -config=config.yaml -node=node1     starts one node of the file
  gokeydb --data DIR --port 8081 --listen /ip4/127.0.0.1/tcp/9081 --join /ip4/127.0.0.1/tcp/9080
                                              starts a node without a file; without --join it founds a cluster

A flag overrides the environment, which overrides the file, which overrides the default.
With --config, the flags --port, --redis-port, --listen and --announce set this node's own ports and addresses. Environment
variables work differently: they override the file's keys, so a port in a variable is the first node's, and the others are
counted up from it. Lists in variables are separated by commas.`
  },
  local: {
    usage: 'local [--nodes COUNT]',
    summary: 'runs a whole cluster on this machine',
    details: `  gokeydb local                          three nodes, with their data in ./data
  gokeydb local --nodes 5                five; a cluster that is already there grows and keeps its data
  gokeydb local --config config.yaml     every node of the file

--port, --redis-port and --listen give the ports of the first node; the others are counted up from them.`
  },
  get: {
    usage: 'get KEY',
    summary: 'prints the value of a key',
    details:
      "A pipe or a file gets exactly the value's bytes. A terminal gets escapes for control characters, and a line break at the end."
  },
  set: {
    usage: 'set KEY [VALUE]',
    summary: 'sets a key; without VALUE, to all that stdin has',
    details: `  gokeydb set session:7 alice --ttl 30m
  gokeydb set logo < logo.png
  gokeydb set plan b --if-revision 12       "gokeydb get plan --json" shows the revision
  gokeydb set -- "$key" "$value"            after --, arguments may begin with a dash`
  },
  del: { usage: 'del KEY', summary: 'deletes a key, or with --prefix many' },
  incr: {
    usage: 'incr KEY [AMOUNT]',
    summary: 'adds a whole number (1) to a key, and prints the sum',
    details:
      'AMOUNT may be negative. A missing key counts as 0. The amount is added once, even if the request has to be repeated.'
  },
  scan: {
    usage: 'scan [PREFIX]',
    summary: 'lists keys with their values, in the order of their bytes',
    details:
      'A key that exists throughout the scan is listed exactly once. The table cuts long values; --json has them whole.'
  },
  watch: {
    usage: 'watch [KEY…]',
    summary: 'prints every change of keys, of prefixes, or of a whole database',
    details: `If its node fails, the watch goes on where it was. If the cluster no longer has that history, it prints "reset" (forget what you
know), the present state, and "current". With --json, lines have a "position", from which --since lets a later watch go on.`
  },
  batch: {
    usage: 'batch [FILE]',
    summary: 'runs checks and operations as one transaction, from JSON',
    completes: 'file',
    details: `The JSON is that of POST /v1/batch, from FILE or stdin. Its keys need the same {tag}, or a database above 0:
  {"checks": [{"key": "{a}:owner", "absent": true}],
   "operations": [{"op": "set", "key": "{a}:owner", "value": "me", "ttl": 60}, {"op": "add", "key": "{a}:claims", "by": 1}]}`
  },
  lock: {
    usage: 'lock KEY -- COMMAND…',
    summary: 'runs a command while it has a lock',
    completes: 'command',
    details: `It waits for the lock, renews it while COMMAND runs, and releases it. If the lock is lost or cannot be renewed in time, COMMAND
and its children get SIGTERM, and a fifth of --ttl later SIGKILL. Signals are passed on. COMMAND cannot open /dev/tty.
The lock is kept until the children of COMMAND have ended too, except for those that leave its process group, as daemons do.

A process can be paused for longer than any ttl, so only writes that check the lock are safe: use --fenced in COMMAND, or pass on
the fencing token. COMMAND gets GOKEYDB_LOCK_TOKEN, GOKEYDB_LOCK_KEY, GOKEYDB_LOCK_DB and GOKEYDB_URL.
A write with --fenced is in the database of the lock; all other commands still need their own --db.
  gokeydb lock '{report}:lock' -- sh -c 'make-report | gokeydb set "{report}:text" --fenced'`
  },
  check: {
    usage: 'check [HOST:PORT]',
    summary: 'says in one line whether all is well, for monitors and people',
    details: `Exit codes, as those of monitoring plugins: 0 ok, 1 warning, 2 critical (some keys cannot be used), 3 unknown (no answer,
or bad usage). With --json it prints every finding, with what happens next. See docs/how-to/is-it-well.md.`
  },
  doctor: {
    usage: 'doctor [HOST:PORT | flags]',
    summary: 'examines a node and its machine, and says what to do',
    details: `  gokeydb doctor -config=config.yaml -node=node1     with the flags that start a node: before it starts, or while it runs
  gokeydb doctor 10.0.0.1:8080                       a running node; on its machine, add --data to have its disk examined

It looks at configuration, ports, disk, clock, reachability and versions. It changes nothing, and never opens the database.
Exit codes: 0 ok, 1 warning, 2 critical, 3 bad usage.`
  },
  top: {
    usage: 'top [HOST:PORT]',
    summary: 'shows health, nodes, rates and hot keys as they change',
    details: 'q quits. If the node fails, another member is asked. If stdout is no terminal, one frame is printed.'
  },
  members: {
    usage: 'members [HOST:PORT]',
    summary: 'lists the members as that running node sees them',
    details: `It also says how many members may be lost now, and what to do if some are.

The asked node is marked with *. SINCE is how long it has seen the member in that state, not the uptime.
GEN.INC counts the starts of a member, and how often it has refuted a suspicion since the last one.
HEALTH is 0 if all is well; a higher number suggests that the member itself is slow.`
  },
  partitions: { usage: 'partitions [HOST:PORT]', summary: 'lists all partitions with their masters and slaves' },
  config: {
    usage: 'config [HOST:PORT]',
    summary: 'shows the settings that the cluster follows, and where they came from',
    details:
      "It also lists other requests (file edits and commands) with their outcomes, and says where the asked node's file differs."
  },
  scale: {
    usage: 'scale [COUNT|cancel] [HOST:PORT]',
    summary: 'changes the number of partitions while the cluster is in use',
    details: 'It shows the progress. Without a number it shows the last plan, and "scale cancel" reverts a plan.',
    words: ['cancel']
  },
  leave: {
    usage: 'leave [HOST:PORT] [-node=NAME]',
    summary: 'that node hands over its data and leaves the cluster',
    details: 'With -node=NAME another member leaves, or is declared lost if it cannot be reached.'
  },
  recover: {
    usage: 'recover [HOST:PORT] --lost NAMES',
    summary: 'the last resort when too many nodes are lost for good',
    details: `Use it if the named nodes are lost with their disks, and too few copies are left for a majority.
The cluster continues with the remaining copies; the newest writes may be missing.`
  },
  backup: {
    usage: 'backup FILE|-',
    summary: 'saves all keys of a running cluster, each partition at one point of its log',
    completes: 'file',
    details: `  gokeydb backup sunday.backup
  gokeydb backup monday.backup --base sunday.backup      only what has changed; keep both files
  gokeydb backup - | gzip > all.backup.gz

It needs an administrator's rights. An older FILE is replaced only once the new one is complete.
See docs/how-to/backup.md.`
  },
  restore: {
    usage: 'restore FILE…|-',
    summary: 'writes a backup into a cluster of any size',
    completes: 'file',
    details: `Name the full backup, then the incremental ones in their order; or only the last one, if the others are beside it.
All files are checked before anything is changed. Stop the clients first.
Revisions and tokens are not restored: see docs/how-to/backup.md.

Exit codes: 0 done, 1 failed and nothing changed, 2 bad usage, 5 stopped halfway: repeat it with --replace.`
  },
  verify: {
    usage: 'verify FILE…|-',
    summary: 'checks that backups are complete and undamaged, without a cluster',
    completes: 'file',
    details: 'An incremental backup is checked together with its bases, which must be named too, or be beside it.'
  },
  token: {
    usage: 'token create|list|revoke [NAME] [HOST:PORT]',
    summary: 'manages the tokens with which clients on other machines are admitted',
    details: `  gokeydb token create web --write 'session:*' --read 'config:*' --ttl 90d     prints the token, which is never shown again
  gokeydb token create ops --admin
  gokeydb token revoke web                                                     ends its requests and watches on every node

A client sends it as "Authorization: Bearer TOKEN", with Redis' AUTH, or has it in GOKEYDB_TOKEN.
See docs/reference/security.md.`,
    words: ['create', 'list', 'revoke']
  },
  invite: {
    usage: 'invite [list|cancel|off] [HOST:PORT]',
    summary: 'prints all that one new node needs to join',
    details: `  gokeydb invite --ttl 1h     prints an invite for "gokeydb join". It admits one node, and contains the cluster's secret
  gokeydb invite list         shows whether invites are needed, those that have not expired, and the revoked nodes
  gokeydb invite cancel       cancels all unused invites
  gokeydb invite off          does so too, and admits nodes without an invite again

From the first invite on, only invited nodes are admitted. The secret alone is then not enough.
See docs/reference/security.md.`,
    words: ['list', 'cancel', 'off']
  },
  join: {
    usage: 'join INVITE [flags]',
    summary: 'starts a node that joins with what "gokeydb invite" has printed',
    details: `The invite may also be in GOKEYDB_INVITE. To start the node again later, repeat the command, or run: gokeydb --data ITS_DIRECTORY
If the cluster is on other machines, the node listens on all addresses. If it is on this one, the node takes free ports, and
a directory of its own below ./data. Flags change that. To replace a node of a configuration file, add --config and -node.`
  },
  revoke: {
    usage: 'revoke NODE [HOST:PORT]',
    summary: 'shuts a stolen machine out, and places its copies elsewhere',
    details: `NODE is a member's name, or a peer id. This cannot be undone: to retire a healthy node, use "gokeydb leave".
It also cancels all unused invites, and only invited nodes are admitted from then on.`
  },
  tls: {
    usage: 'tls self-signed',
    summary: 'makes a key and a certificate, for TLS in a private network',
    details: `  gokeydb tls self-signed --host 10.0.0.1 --host 10.0.0.2 --host db.example.org

One pair serves all nodes if it names them all; localhost is always named. No file is overwritten.
It prints the lines for config.yaml, and how clients trust the certificate. See docs/how-to/tls.md.`,
    words: ['self-signed']
  },
  sim: {
    usage: 'sim [options]',
    summary: 'tests this code under crashes, network cuts and disk faults in virtual time',
    details: 'The simulator has its own options: see gokeydb sim --help.'
  },
  completion: {
    usage: `completion ${SHELLS.join('|')}`,
    summary: 'prints the script with which that shell completes commands and flags',
    details: `  source <(gokeydb completion bash)     in ~/.bashrc
  source <(gokeydb completion zsh)      in ~/.zshrc
  gokeydb completion fish | source      in ~/.config/fish/config.fish`,
    words: SHELLS
  }
} as const satisfies Record<string, CommandInfo>

export type CommandName = keyof typeof COMMANDS

/** The commands that read and write data. `data/read-command.ts` parses their arguments. */
export const DATA_COMMANDS = [
  'get',
  'set',
  'del',
  'incr',
  'scan',
  'watch',
  'batch',
  'lock'
] as const satisfies readonly CommandName[]
export type DataCommandName = (typeof DATA_COMMANDS)[number]

export const isDataCommand = (name: CommandName): name is DataCommandName => DATA_COMMANDS.some((each) => each === name)

/** The commands that ask a running node, and so may need a token. */
export const CLIENT_COMMANDS: readonly CommandName[] = [
  ...DATA_COMMANDS,
  'check',
  'doctor',
  'top',
  'members',
  'partitions',
  'config',
  'scale',
  'leave',
  'recover',
  'backup',
  'restore',
  'token',
  'invite',
  'revoke'
]

/** The command that is meant if the command line has none. */
export const COMMAND_DEFAULT: CommandName = 'start'

export const isCommandName = (word: string): word is CommandName => Object.hasOwn(COMMANDS, word)

export const COMMAND_NAMES: readonly CommandName[] = Object.keys(COMMANDS).filter(isCommandName)

/** A row of `COMMANDS` without its literal types. */
export const commandInfo = (name: CommandName): CommandInfo => COMMANDS[name]
