#!/usr/bin/env bash
# @remix-run/multipart-parser 1.1.1 reads the headers of a part only as UTF-8. For a file name in Latin-1, which RFC 7578 section 4.2 says that
# senders use, even `part.name` throws an error, and it is a `TypeError` and no `MultipartParseError`. For a `filename*` in a charset that Node.js does
# not know, such as the registered UTF-7, `part.filename` prints a warning with a stack trace (@remix-run/headers).
# We had expected the field's name, or else a parse error, and no output. Workarounds: src/server/http/request/multipart.ts.
# Needs node and npm.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund @remix-run/multipart-parser@1.1.1 @remix-run/headers@1.1.0
cat > look.mjs <<'END'
import { MultipartParseError, parseMultipart } from '@remix-run/multipart-parser'
console.warn = (text) => { console.log(`printed: ${text}`) }
for (const file of ['filename="caf\xe9.txt"', "filename*=UTF-7''a.txt"]) {
  const body = Buffer.from(`--B\r\nContent-Disposition: form-data; name="value"; ${file}\r\n\r\nv\r\n--B--\r\n`, 'latin1')
  try {
    for (const part of parseMultipart(body, { boundary: 'B' })) console.log(part.name, part.filename)
  } catch (error) {
    console.log(`${error.name} ${error.code}, a parse error: ${error instanceof MultipartParseError}`)
  }
}
END
seen=$(node look.mjs)
echo "$seen"
[ "$seen" = 'TypeError ERR_ENCODING_INVALID_ENCODED_DATA, a parse error: false
printed: Failed to decode filename from charset UTF-7:
value a.txt' ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 29 December 2026, Debian 12, Node.js 20.20.2:
#   TypeError ERR_ENCODING_INVALID_ENCODED_DATA, a parse error: false
#   printed: Failed to decode filename from charset UTF-7:
#   value a.txt
