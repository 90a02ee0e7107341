#!/usr/bin/env bash
# In Node.js 20.20.2, `URL.canParse` changes its answer for a valid URL with a Latin-1 character, such as http://café.example/, after some thousand
# calls: `true` at first, and `false` once V8 has optimized the caller. It seems that the optimized call takes the string's Latin-1 bytes for UTF-8.
# So it can also say `true` for a text for which `new URL` throws an error.
# We had expected the answer of `new URL`, always. Workaround: call `new URL` and catch its error (src/http/middleware/web-pages.ts).
# Needs Node.js 20.20.2, and nothing else.
set -euo pipefail
[ "$(node --version)" = v20.20.2 ] || { echo 'this needs Node.js 20.20.2'; exit 1; }
seen=$(node -e '
const url = "http://caf\xe9.example/"
const first = URL.canParse(url)
let last = first
for (let count = 0; count < 5e6 && last === first; count++) last = URL.canParse(url)
console.log(`${new URL(url).href}: at first ${first}, later ${last}`)
')
echo "$seen"
[ "$seen" = 'http://xn--caf-dma.example/: at first true, later false' ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 29 December 2026, Debian 12, Node.js 20.20.2:
#   http://xn--caf-dma.example/: at first true, later false
