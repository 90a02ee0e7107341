#!/usr/bin/env bash
# In classic-level 3.0.0, an iterator keeps a native copy of the last chunk that it has read, even after `await iterator.close()`. The copy is freed
# only by a full garbage collection, and V8 is not told of its size. A process that reads many short ranges therefore grows by about as much as it
# has read, while `heapUsed` and `external` stay small. Collections of the young generation do not help.
# We had expected that `close()` frees it. Workaround: make V8 count that memory (src/disk/level/iterator-memory.ts).
# Needs node, npm and Linux.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund classic-level@3.0.0
cat > look.mjs <<'EOF'
import { ClassicLevel } from 'classic-level'
const collection = process.argv[2]
const db = new ClassicLevel(collection, { valueEncoding: 'buffer' })
await db.batch(Array.from({ length: 64 }, (_, index) => ({ type: 'put', key: `key${index}`, value: Buffer.alloc(8192, index) })))
const before = process.memoryUsage.rss()
for (let count = 1; count <= 200; count++) {
  const iterator = db.iterator({ highWaterMarkBytes: 2 ** 20 })
  await iterator.nextv(100)
  await iterator.close()
  if (count % 10 === 0) collection === 'young' ? gc({ type: 'minor' }) : gc()
}
const grown = (process.memoryUsage.rss() - before) / 2 ** 20
console.log(`100 MiB read, ${collection} collections: grown by ${grown > 90 ? 'more than 90' : grown < 45 ? 'less than 45' : Math.round(grown)} MiB`)
await db.close()
EOF
seen=$(node --expose-gc look.mjs young; node --expose-gc look.mjs full)
echo "$seen"
[ "$seen" = '100 MiB read, young collections: grown by more than 90 MiB
100 MiB read, full collections: grown by less than 45 MiB' ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 27 December 2026, Debian 12, Node.js 20.20.2:
#   100 MiB read, young collections: grown by more than 90 MiB
#   100 MiB read, full collections: grown by less than 45 MiB
