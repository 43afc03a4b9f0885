#!/usr/bin/env node
'use strict'

const isFollower = require.main?.filename.endsWith('ipfs-cluster-follow.cjs')

if (Number.parseInt(process.versions.node, 10) < 26) {
  const name = isFollower ? 'ipfs-cluster-follow' : 'ipfs-cluster-service'
  process.stderr.write(`error: ${name} needs Node 26 or newer, this is ${process.version}\n`)
  process.exit(70)
}
// oclif reads the home directory when it loads. A user without a passwd entry, as is common in containers, may have
// none, so fall back on `/`.
if (!process.env.HOME) {
  try {
    require('node:os').userInfo()
  } catch {
    process.env.HOME = '/'
  }
}
// Node exits with 1 after an uncaught exception or unhandled rejection. Here 1 means invalid settings, after which a
// supervisor does not restart the peer.
process.on('uncaughtException', (err) => {
  try {
    process.stderr.write(
      `error: internal error. Fix: report this bug, with the log\n${require('node:util').inspect(err)}\n`,
    )
  } finally {
    process.exit(70)
  }
})
const main = require('../dist/index.cjs')[isFollower ? 'follow' : 'main']
main(process.argv.slice(2)).then((code) => {
  process.exitCode = code
  // Exit even if leftover handles keep the event loop alive.
  setTimeout(() => process.exit(), 100).unref()
})
