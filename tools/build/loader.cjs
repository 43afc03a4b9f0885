'use strict'
/*
 * Loads program.cjs with its V8 code cache, which halves startup time by skipping compilation. The build writes the
 * cache after a warm-up run (warm-up.ts), so it also covers lazily compiled functions. Node's own compile cache only
 * covers what is compiled at load time.
 */
const { existsSync, readFileSync, writeFileSync } = require('node:fs')
const { createRequire, Module } = require('node:module')
const { join } = require('node:path')
const { Script } = require('node:vm')

const file = join(__dirname, 'program.cjs')
const isDaemon = process.argv.includes(process.argv[1]?.endsWith('ipfs-cluster-follow.cjs') ? 'run' : 'daemon')
const isBackup = process.argv[1]?.endsWith('ipfs-cluster-ctl.cjs') && process.execArgv.length > 0
// The daemon runs ten times as much code as other commands, so it has its own code cache to keep their cache small.
// So has ctl's backup, because its launcher adds V8 flags, and V8 rejects a cache that was written with other flags.
// Caches are also per CPU architecture, because V8 would wrongly accept one from another architecture.
const cacheFile = join(__dirname, `${isDaemon ? 'daemon' : isBackup ? 'backup' : 'program'}.${process.arch}.cache`)
// Only the build sets this, for its warm-up run.
const isWarmUp = process.env.WRITE_CODE_CACHE === '1'

const requireHere = createRequire(file)
/**
 * The program's `require`. Code from a code cache cannot use `import()`, so the build compiles it to `require`. Only
 * oclif imports `file:` URLs, to load plugins. These need the real `import()`, which allows top-level await.
 */
const programRequire = Object.assign(
  (name) =>
    // biome-ignore lint/suspicious/noThenProperty: the compiled `import()` copies this object, so it cannot be a promise
    name.startsWith('file:') ? { then: (...handlers) => import(name).then(...handlers) } : requireHere(name),
  requireHere,
)

function load(cachedData) {
  const script = new Script(readFileSync(file, 'utf8'), { filename: file, cachedData })
  // V8 has consumed the code cache, so free its buffer of several megabytes now: an idle peer never triggers garbage
  // collection. Skip tiny (invalid) cache files, whose buffer is a slice of Node's shared pool.
  if (cachedData?.buffer.byteLength === cachedData?.length) cachedData?.buffer.transfer(0)
  // Write the cache on exit, so that it includes every function that has run.
  if (isWarmUp) process.on('exit', () => writeFileSync(cacheFile, script.createCachedData()))
  const loaded = new Module(file, module)
  loaded.filename = file
  script.runInThisContext().call(loaded.exports, loaded.exports, programRequire, loaded, file, __dirname)
  return loaded.exports
}

module.exports = load(existsSync(cacheFile) && !isWarmUp ? readFileSync(cacheFile) : undefined)
