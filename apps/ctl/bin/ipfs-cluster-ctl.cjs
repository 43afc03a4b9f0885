#!/usr/bin/env node
'use strict'

if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(`error: ipfs-cluster-ctl needs Node 26 or newer, this is ${process.version}\n`)
  process.exit(1)
}
// oclif looks up the home directory on load, which fails for a UID without a passwd entry, as is common in containers.
if (!process.env.HOME) {
  try {
    require('node:os').userInfo()
  } catch {
    process.env.HOME = '/'
  }
}
const args = process.argv.slice(2)
if (args.length === 1 && /^--?v(ersion)?$/.test(args[0])) {
  // Fast path: print the version without loading the program.
  process.stdout.write(`ipfs-cluster-ctl version ${require('../package.json').version}\n`)
} else {
  const { main } = require('../dist/index.cjs')
  main(args).then((code) => {
    // Exit as soon as stdout is flushed. A normal exit would first tear down the whole heap.
    process.stdout.write('', (err) => {
      // If output was lost, the stream's error listener runs next, reports that and exits.
      if (!err || err.code === 'EPIPE') process.exit(code)
    })
  })
}
