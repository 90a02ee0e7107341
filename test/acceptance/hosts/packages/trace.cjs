// Copies what @vercel/nft finds for a program into a directory: node trace.cjs PROGRAM DIRECTORY [CONDITION...]
const { cpSync } = require('node:fs')
const { join } = require('node:path')
const { nodeFileTrace } = require('@vercel/nft')

nodeFileTrace([process.argv[2]], { conditions: ['node', ...process.argv.slice(4)] }).then(({ fileList }) => {
  for (const file of fileList) cpSync(file, join(process.argv[3], file), { recursive: true, verbatimSymlinks: true })
})
