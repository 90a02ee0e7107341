/**
 * The invariants that the simulator checks after every event. A master is a partition's Raft leader, and its slaves are
 * the followers.
 */
export const INVARIANTS = {
  /** One master per partition and term, ever (Raft paper, figure 3). */
  'election-safety': 'one master per partition and term, ever',
  /** All votes that a voter grants in a term go to the same candidate, even across restarts. */
  'vote-once': 'one vote per voter and term, across restarts',
  'vote-durability': 'a granted vote is durable before it is sent',
  'term-durability': 'a term is durable before any message of it is sent',
  /** A replica acknowledges an entry to the master only after it has stored the entry, unchanged, on its own disk. */
  'append-durability': "an acknowledged entry is durable, and equal to the master's",
  'leader-append-only': 'a master only appends to its log',
  /** Index and term identify an entry, its bytes and all entries before it. */
  'log-matching': 'entries with the same index and term are equal everywhere',
  /** An entry that a node reports as committed is on the disks of a majority of the voters. */
  'commit-durability': 'a committed entry is durable on a majority',
  /** A master commits an entry by counting its replicas only if the entry is of its own term (Raft paper, figure 8). */
  'commit-own-term': 'a master counts replicas only for entries of its own term',
  /** The first committed entry at an index is the only one, on every node (state machine safety). */
  'committed-prefix': 'one committed entry per index, ever',
  'leader-completeness': 'a master has every committed entry',
  /** A node's term only grows, on disk and in what it reports. */
  'term-monotonic': "a node's term never decreases",
  /** A node's commit index only grows, on disk and within a process. */
  'commit-monotonic': "a node's commit index never decreases",
  'vote-stability': 'a vote changes only with the term',
  'applied-within-commit': 'applied entries are committed',
  /** A committed entry is never removed from a disk except by compaction. */
  'committed-kept': 'a committed entry stays on the disk',
  /** Replicas with the same applied index have the same data, sessions, revision and key count. */
  'state-hash': 'replicas with the same applied index have the same state',
  'key-count': 'a replica counts its keys correctly',
  /**
   * A slave keeps its old data while it receives a snapshot: if the master is lost meanwhile, that data may be the only
   * copy left.
   */
  'replica-kept': 'an old replica stays until the new one is complete',
  /**
   * On one disk, a bucket (hash slot) belongs to a single replica: splits and merges move the bucket in one atomic
   * write (a batch).
   */
  'one-holder': 'a bucket belongs to one replica of a disk',
  /**
   * A split moves the right half of a partition's buckets to a new partition. Every replica of the new partition starts
   * with the same state and the same voters, and with its vote already cast for the same first master.
   */
  'born-alike': 'a split creates the same partition on every node',
  /**
   * A partition is sealed (closed for reads and writes) before a merge. From then on nothing is written to it, unless
   * the seal is removed.
   */
  'sealed-untouched': 'a sealed partition does not change',
  /**
   * After a partition has been merged into another, the disk batch that deletes a replica's term and vote also deletes
   * all its other records.
   */
  'nothing-left': 'a replica is deleted completely',
  /** Disk batches are numbered from 1 without gaps, and every batch has a number. */
  'batch-sequence': 'batches are numbered without gaps',
  bootable: 'a restart can continue from every durable state',
  'frame-readable': 'every frame sent can be decoded',
  'invite-once': 'an invite admits at most one peer',
  /**
   * A cluster is closed (invite-only) from its first invite or revocation on. A peer whose invite was cancelled counts
   * as uninvited.
   */
  'invited-only': 'a closed cluster admits no peer without an invite',
  /** Applies to a sender as soon as the cluster map on its disk lists the peer as revoked. */
  'revoked-shut-out': 'a revoked peer is sent nothing but handshakes and rejections',
  'token-stays-revoked': 'a revoked token never returns',
  /**
   * A plan that the cluster starts by itself only adds partitions. Only an operator may cancel it, because cancelling
   * merges the new partitions again.
   */
  'auto-only-splits': 'no automatic plan merges partitions',
  /** At the end all replicas of a partition are equal byte by byte. */
  'replicas-equal': 'all replicas are equal in the end'
} as const

/** Further checks of a run, most of them after healing (when all injected faults have ended). */
export const RUN_GUARANTEES = {
  /** Every client history is linearizable (Herlihy and Wing 1990). */
  linearizability: 'every operation takes effect at one moment between its call and its response',
  /** Even if partitions split, merge and move, a later operation on a key never gets an earlier revision. */
  'revision-order': 'the revision of a key never falls',
  /** Nodes and clients resend writes. A second application would give a value a new revision, or raise a counter. */
  'applied-once': 'a write is applied at most once',
  /**
   * A local read reports an age: an upper bound on its staleness. If the age is 2 s, it must reflect every write
   * acknowledged more than 2 s ago.
   */
  'stated-age': 'no response is older than the node reported',
  /**
   * In a healed cluster every slave is in contact with its master, so no node may serve a local read with "age
   * unknown".
   */
  'vague-age': 'in a healed cluster every node reports a maximum age for its local reads',
  /**
   * After the simulator has ended all faults, every plan (a change to the number of partitions) is completed or
   * reverted, and every node has the replicas that the cluster map assigns to it.
   */
  plan: 'a healed cluster completes or reverts its plans',
  /** With `partitions: auto`, the cluster ends with enough partitions for its members, evenly distributed. */
  growth: 'a healed cluster splits for its size, forms replica groups, and gives every member its share',
  /**
   * The remaining nodes take over the replica and voter roles of lost machines, in the data partitions and in the
   * cluster map's Raft group.
   */
  safety: 'a healed cluster tolerates as many further losses as its members allow',
  zones:
    'a healed cluster spreads replicas and votes evenly over zones and machines, and has its masters in the preferred zone',
  /**
   * Replica moves keep each group as well spread over zones as possible. Checked only on nodes that have had no fault,
   * and only until the first fault that may affect all nodes.
   */
  'zone-steps': 'no placement and no step of a move spreads a group worse than it has to',
  /**
   * At the end of a run, the simulator kills all nodes of a zone whose loss the cluster claims to tolerate. All keys
   * must stay readable and writable.
   */
  'zone-claim': 'a node says that a zone or a machine may fail exactly if that is true',
  /** Every admin command gets a timely and correct response, and its effect persists. */
  commands: 'a command that returned "done" has taken effect',
  /**
   * A setting is changed by a request: an operator's command, or an edit of a configuration file. The same edit, rolled
   * out to several nodes, counts as one request. This check also requires each node to log the outcome of every edit of
   * its file.
   */
  'newest-request': 'the cluster follows the newest file edit or command for each setting',
  /**
   * After the simulator has ended all faults, each node must correctly report how many node failures the cluster
   * tolerates, who each partition's master is, and that no plan (resharding) is running.
   */
  status: 'the status that a node reports for a healed cluster is correct',
  /**
   * Checked only in scenarios with nodes behind NAT (`homes`). Every node must also report which connections use which
   * relay. If the cluster reports that it tolerates a node failure, a relay is then killed: writes must continue, and
   * the remaining nodes must reconnect.
   */
  routes: 'in a healed cluster all members are connected, and through a relay only where no direct way is open',
  /**
   * A token counts as revoked once the revocation command has returned "done". A write that was rejected because of the
   * revocation must not be applied later either.
   */
  revocation: 'no default read or write succeeds that began after its token was revoked',
  /** After the simulator has ended all faults, requests get responses, and all keys can be read and written again. */
  liveness: 'a healed cluster makes progress',
  membership: 'in a healed cluster all running nodes consider each other alive',
  /**
   * A process started from a copy of a node's disk never reports that it is ready, wherever it runs and however often
   * it starts.
   */
  'one-self': 'a copy of a node is never ready',
  /**
   * This check and the next run only if all nodes start with `--expect N` (`Scenario.alike`). With faults, 2N nodes
   * that start on empty disks could form two clusters. So such a scenario either has fewer than 2N such starts, or no
   * faults.
   */
  'one-cluster': 'nodes that start alike bootstrap one cluster',
  'bootstrap-agreed': 'a cluster has the durable promises of as many nodes as expected, and keeps them',
  /** Covers the scenario's `check` steps, the responses that its requests must get, and its `expect` section. */
  expectation: 'the scenario has the result that it expects',
  /** Only for scenario files, and not with `--allow-skips`. */
  'no-idle-step': 'every step of the scenario runs, and has an effect',
  /** No applied value stays only in memory for ever. */
  'all-stored': 'applied values reach the disk, or are dropped',
  /** No request is still in progress, and a node keeps per-peer state only for the peers that it knows. */
  'counted-out': 'an idle node keeps no data of finished requests',
  /**
   * This invariant applies only to runs that use the production `SegmentLog` as their disk (profile `segments`).
   * `sim/disk/segment-disk.ts` checks it at every read and every crash.
   */
  'disk-contract': 'the real log gives back what it has acknowledged, and fails only after a fault',
  /**
   * A read must not fail with `value_lost` while a replica has the value intact. Like the next two checks, it runs only
   * in scenarios with a `damage` step.
   */
  'nothing-lost': 'no client is told that a value is lost while a good copy was left',
  /**
   * After the faults end, the cluster repairs damaged values by itself. If no replica is intact, or no majority agrees,
   * the damage must disappear when a client overwrites or deletes the key.
   */
  'damage-healed': 'a healed cluster finds and repairs all damage, and then reports none',
  /**
   * No replica is resynced (replaced by a snapshot) without need. Checked only in runs where no replica moves. It is
   * also a violation if a scrub reports a replica as wrong although no majority disagrees with it, or nothing was
   * damaged.
   */
  'needless-resync': 'a replica is replaced only if it is outvoted or behind, or a repair by value cannot fix it',
  'job-model': "each reply of a job queue is that of the job's state machine, and idle workers are woken in time",
  'job-once': 'the writes of exactly the completed jobs take effect, once each',
  'job-attempts': 'a job fails only after as many errors and crashes of its own as it has attempts',
  'pipeline-order':
    "a Redis connection's writes take effect in their order, and its reads see exactly the earlier ones",
  /** The `pubsub-` checks run only in scenarios with a `pubsub` step. They are in `sim/pubsub`. */
  'pubsub-delivery': 'a subscriber gets only what was published to a topic that it has at that moment',
  'pubsub-order': 'the messages of one node arrive in the order in which they were published',
  'pubsub-once': 'a subscriber gets a message at most once for each of its topics',
  'pubsub-promise': 'after SUBSCRIBE, every message arrives whose node has confirmed and has stayed connected',
  'pubsub-gap': 'every message that a subscriber misses is followed by a gap',
  'pubsub-needless-gap': 'no subscriber gets a gap in a healthy cluster',
  'pubsub-needless': 'a message is sent only to nodes that have a subscriber, or just had one',
  'pubsub-count': 'the reply of PUBLISH and the counts of subscribers cover exactly the connected nodes',
  'pubsub-reply': 'every call gets exactly one reply, SUBSCRIBE and UNSUBSCRIBE within 2 s',
  'pubsub-forgotten': 'no node keeps a topic that has no subscriber',
  'no-crash': 'no process stops by itself',
  'departed-stays-out': 'a node that has left its cluster does not run again on the same disk',
  determinism: 'a run depends only on its scenario and seed',
  'client-contract': 'clients get only responses that the API allows'
} as const

/** The guarantees of the store. They are checked in runs that have a `store` load, by `sim/store`. */
export const STORE_GUARANTEES = {
  program: 'a program runs at most once, between its call and its response, with the replies and changes of the model',
  'reply-kept': 'the reply of a program is kept until its node has it',
  watched: 'a transaction after WATCH commits only if its key was not written since',
  'left-client': 'a blocking command takes no element that was pushed after it was cancelled',
  'delivered-once': 'a consumer group delivers no entry as new twice',
  'no-entry-lost': 'every entry whose XADD was acknowledged reaches a consumer of each group',
  woken: 'no blocking command stays asleep beside an element',
  'in-line': 'a blocking command takes an element only if enough are left for those that arrived before it',
  'no-polling': 'commands that wait in a calm cluster cause no further request',
  drains: 'a full disk rejects commands that only add data, and lets workers empty a queue',
  trees: 'each record of a tree is reached once and counted, and garbage is removed',
  /**
   * Responses are compared with a reference model of the store: conflicts, revisions, reads and counts. A failed write
   * with the outcome `unchanged` must be in no Raft log. One with the outcome `unknown` may be logged at most once.
   */
  'store-results': "every response is the model's, at a point between the call and the response",
  /**
   * Keys, revisions, expiry times, counts and the logged time on each disk are compared with the model's at the
   * replica's applied index.
   */
  'visible-state': 'replicas with the same applied index show the same keys, expiring keys included',
  expiry: 'no key expires early, comes back, or is seen too long',
  watch: 'no change is missed, doubled or out of order in a watch',
  scan: 'a scan has every key that stood throughout, once, and no key that was not there',
  backup:
    "an export for a backup has exactly the keys of one point of its partition's log, which is after all earlier responses; the exports of all partitions are one point in time, also if read as changes",
  block:
    'a block is applied at most once, before any response that says so, and the scrub finds no difference after it',
  untagged: 'requests may span buckets and partitions, and no applied write is rejected for that',
  /** This check and the next eight are in `sim/two-phase`. */
  'strict-serializability': 'transactions on lists have one order, which respects their dependencies and real time',
  'locked-bucket': 'a locked bucket does not change',
  'lock-release': 'a lock is released only by a commit or an abort that names it',
  'atomic-commit': 'a lock gets exactly the effects of its commit record, and is aborted only if it has none',
  'effects-kept': 'the coordinator keeps effects until their participant has them',
  'revision-limit': "a locked partition's revision stays within its limit",
  'sequence-bucket': 'a sequence number goes to one bucket only',
  'locked-range': 'a locked partition does not split, seal or absorb',
  'no-lock-left': 'after healing, no lock, pending commit or record of its effects remains',
  counter: 'a counter incremented N times shows N, whatever was retried',
  balance: 'transfers between accounts keep their sum, in every read and every backup of all accounts',
  fencing: 'no write with an old fencing token is applied',
  /**
   * Once a new node reports ready, every Raft group must keep a majority if one more node stops. Nodes that were
   * already told to stop count as stopped.
   */
  deploy: 'when a new node of a rolling deploy is ready, any one node may be stopped permanently',
  handover: 'a graceful stop leaves every group a quorum, if enough other members keep running',
  'deploy-ends': 'a rolling deploy ends, and the replaced members are removed from the map',
  /**
   * During an upgrade, no log gets an entry that a member cannot read, and no write is lost. Afterwards, all new
   * features work.
   */
  upgrade: 'a cluster uses no cluster version that one of its members does not know'
} as const

export type InvariantName = keyof typeof INVARIANTS

export const INVARIANT_NAMES = Object.keys(INVARIANTS) as readonly InvariantName[]
