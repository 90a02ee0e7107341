#!/usr/bin/env bash
# protons 9.0.2, libp2p's generator of protobuf codecs, writes a repeated number of proto3 one element at a time, even with
# `[packed = true]`. It does not read the packed form either, which is proto3's default and what protobufjs writes: it raises an error.
# We had expected it to read both forms, as the protobuf encoding guide requires. It is one reason for protocols/generator.
# Needs node and npm.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
echo '{ "type": "module" }' > package.json
npm install --silent --no-audit --no-fund --ignore-scripts protons@9.0.2 protons-runtime@7.1.2 protobufjs@8.8.1 esbuild@0.28.2
echo 'syntax = "proto3"; message Group { repeated uint32 voters = 3 [packed = true]; }' > group.proto
npx protons group.proto
npx esbuild --log-level=error group.ts --outfile=group.js
cat > look.js <<'END'
import protobuf from 'protobufjs'
import { Group } from './group.js'
const hex = (bytes) => Buffer.from(bytes).toString('hex')
const packed = protobuf.loadSync('group.proto').lookupType('Group').encode({ voters: [1, 2] }).finish()
console.log(`protobufjs writes ${hex(packed)}, protons ${hex(Group.encode({ voters: [1, 2] }))}`)
try {
  console.log(`protons reads ${JSON.stringify(Group.decode(packed))}`)
} catch (error) {
  console.log(`protons raises ${error.name}`)
}
END
seen=$(node look.js)
echo "$seen"
[ "$seen" = 'protobufjs writes 1a020102, protons 18011802
protons raises RangeError' ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 30 December 2026, Debian 12, Node.js 20.20.2:
#   protobufjs writes 1a020102, protons 18011802
#   protons raises RangeError
