#!/usr/bin/env bash
# @libp2p/circuit-relay-v2 4.2.13: a reservation that is renewed again and again still expires, one lifetime after its first renewal, although each
# answer promises a later expiry. The relay then resets the connections that were made with it. The cause is in retimeable-signal 1.0.1: `reset` adds a
# listener that the next `reset` cannot remove. With the default of two hours, that is after 235 minutes.
# We had expected a renewal to extend it, and now make a new reservation each time (src/net/transport/circuit-relay.ts).
# The holder sends RESERVE itself, because the package's client renews after 30 s at the earliest. Needs node and npm.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund libp2p@3.3.11 @libp2p/circuit-relay-v2@4.2.13 retimeable-signal@1.0.1 @libp2p/tcp@11.0.28 \
  @chainsafe/libp2p-noise@17.0.0 @libp2p/yamux@8.0.3
cat > look.mjs <<'EOF'
import { once } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import { createLibp2p } from 'libp2p'
import { circuitRelayServer, RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import { tcp } from '@libp2p/tcp'
import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@libp2p/yamux'
Promise.withResolvers ??= () => { const all = {}; all.promise = new Promise((resolve, reject) => Object.assign(all, { resolve, reject })); return all }
const parts = () => ({ transports: [tcp()], connectionEncrypters: [noise()], streamMuxers: [yamux()] })
const relay = await createLibp2p({
  ...parts(),
  addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
  services: { relay: circuitRelayServer({ reservations: { reservationTtl: 5000 } }) }
})
const holder = await createLibp2p(parts())
const connection = await holder.dial(relay.getMultiaddrs())
async function reserve() {
  const stream = await connection.newStream(RELAY_V2_HOP_CODEC)
  stream.send(Uint8Array.of(2, 0x08, 0)) // HopMessage { type: RESERVE }
  await once(stream, 'message')
  await stream.close()
}
await reserve()
const { signal } = relay.services.relay.reservations.get(holder.peerId)
let renewals = 0
for (await wait(2000); renewals < 6 && !signal.aborted; await wait(2000)) { await reserve(); renewals++ }
console.log(`lifetime 5 s, renewed every 2 s: ${signal.aborted ? 'expired' : 'still there'} after ${renewals} renewals`)
process.exit()
EOF
seen=$(timeout 60 node look.mjs)
echo "$seen"
[ "$seen" = 'lifetime 5 s, renewed every 2 s: expired after 3 renewals' ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 30 December 2026, Debian 12, Node.js 20.20.2:
#   lifetime 5 s, renewed every 2 s: expired after 3 renewals
