#!/usr/bin/env bash
# interface-store 8.0.0, which libp2p depends on: `import` works, but `require` fails, because the export condition
# `module-sync` names src/index.js, and src has only TypeScript.
# We had expected both conditions to name one file. Needs npm, and Node.js 20.19 or later.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
npm init -y >/dev/null
npm install --silent --no-audit --no-fund interface-store@8.0.0
cat > look.cjs <<'EOF'
import('interface-store').then(({ NotFoundError }) => {
  try {
    require('interface-store')
    console.log('both work')
  } catch ({ code, message }) {
    console.log(`import: ${typeof NotFoundError}; require: ${code} ${/interface-store\/[\w./]+/.exec(message)}`)
  }
})
EOF
seen=$(node look.cjs)
echo "$seen"
[ "$seen" = 'import: function; require: MODULE_NOT_FOUND interface-store/src/index.js' ] || { echo 'the behaviour has changed'; exit 1; }
# Output seen on 1 January 2027, Debian 12, Node.js 20.20.2:
#   import: function; require: MODULE_NOT_FOUND interface-store/src/index.js
