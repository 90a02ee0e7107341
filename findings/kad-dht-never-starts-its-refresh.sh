#!/usr/bin/env bash
# @libp2p/kad-dht 16.4.5 has a refresh of its routing table, meant to run at the start and then every five minutes. It never begins by itself: that
# part has no `start` method, so libp2p's helper skips it, and its `afterStart` too. Only the search for the node's own id is periodic.
# We had expected both, and tried to tune the refresh (src/net/transport/dht.ts). A call of `refreshRoutingTable()` does run it.
# Needs node and npm.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund libp2p@3.3.11 @libp2p/interface@3.3.0 @libp2p/kad-dht@16.4.5 @libp2p/identify@4.1.14 @libp2p/ping@3.1.13
cat > look.mjs <<'EOF'
import { once } from 'node:events'
import { createLibp2p } from 'libp2p'
import { identify } from '@libp2p/identify'
import { kadDHT } from '@libp2p/kad-dht'
import { ping } from '@libp2p/ping'
Promise.withResolvers ??= () => { const all = {}; all.promise = new Promise((resolve, reject) => Object.assign(all, { resolve, reject })); return all }
const node = await createLibp2p({ start: false, services: { identify: identify(), ping: ping(), dht: kadDHT({ clientMode: false, allowQueryWithZeroPeers: true }) } })
const refresh = node.services.dht.routingTableRefresh
const { refreshTable } = refresh
let count = 0
refresh.refreshTable = (...args) => { count++; refreshTable(...args) }
const look = (when) => console.log(`${when}: ${count} refreshes, ${refresh.refreshTimeoutId === undefined ? 'none' : 'one'} planned`)
await node.start()
await once(node, 'kad-dht:query:self')
look('after the first search for itself')
await node.services.dht.refreshRoutingTable()
await new Promise((resolve) => setTimeout(resolve, 1000))
look('after a call')
process.exit()
EOF
seen=$(timeout 30 node look.mjs)
echo "$seen"
[ "$seen" = 'after the first search for itself: 0 refreshes, none planned
after a call: 1 refreshes, one planned' ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 29 December 2026, Debian 12, Node.js 20.20.2:
#   after the first search for itself: 0 refreshes, none planned
#   after a call: 1 refreshes, one planned
