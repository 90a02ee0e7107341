/**
 * Whether a replica's node can do a leader's work. The node sets this for all its Raft groups at once. `unfit`: its
 * disk or event loop is too slow. A leader on this node transfers leadership, if enough other voters are fit to form a
 * quorum. `recovering`: the node was unfit until recently. Its replicas avoid becoming leaders, because the node may
 * soon be unfit again. Replicas that already lead keep leading: if they gave up leadership, it would move from node to
 * node whenever all nodes are recovering. A node that drains before a stop counts as recovering too.
 */
export type Fitness = 'fit' | 'recovering' | 'unfit'
