'use strict'
/*
 * Loads program.cjs with its V8 code cache, which halves startup time by skipping compilation. The build writes the
 * cache after a warm-up run (warm-up.ts), so it also covers lazily compiled functions. Node's own compile cache only
 * covers what is compiled at load time.
 */
const { existsSync, readFileSync, writeFileSync } = require('node:fs')
const { createRequire, Module } = require('node:module')
const { join } = require('node:path')

const file = join(__dirname, 'program.cjs')
const isDaemon = process.argv.includes('daemon')
// The daemon runs ten times as much code as other commands, so it has its own code cache to keep their cache small.
// Caches are also per CPU architecture, because V8 would wrongly accept one from another architecture.
const cacheFile = join(__dirname, `${isDaemon ? 'daemon' : 'program'}.${process.arch}.cache`)
// biome-ignore lint/suspicious/noUndeclaredEnvVars: only set by the build for its warm-up run
const isWarmUp = process.env.WRITE_CODE_CACHE === '1'

/** Node modules that are slow to load and that most commands never use. */
const RARELY_USED =
  /^(node:)?(child_process|crypto|dns|https?|http2|readline|perf_hooks|tls|tty|worker_threads|zlib|(dns|fs|readline|timers)\/promises)$/

/** Returns a proxy that loads the module on first access. */
function lazily(load) {
  let loaded
  const get = () => {
    loaded ??= load()
    return loaded
  }
  return new Proxy(
    {},
    {
      get: (_, name) => get()[name],
      has: (_, name) => name in get(),
      ownKeys: () => Reflect.ownKeys(get()),
      // Use a getter: reading every value eagerly would trigger deprecation warnings, such as for `crypto.fips`.
      getOwnPropertyDescriptor: (_, name) => ({ get: () => get()[name], enumerable: true, configurable: true }),
    },
  )
}

/** Returns a `require` that loads `RARELY_USED` modules lazily. The daemon needs them all, so it gets a plain one. */
function requireOf() {
  const load = createRequire(file)
  return isDaemon ? load : (name) => (RARELY_USED.test(name) ? lazily(() => load(name)) : load(name))
}

function load(cachedData) {
  const { constants, Script } = require('node:vm')
  const script = new Script(readFileSync(file, 'utf8'), {
    filename: file,
    cachedData,
    importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  })
  // V8 has consumed the code cache, so free its buffer of several megabytes now: an idle peer never triggers garbage
  // collection. Skip tiny (invalid) cache files, whose buffer is a slice of Node's shared pool.
  if (cachedData?.buffer.byteLength === cachedData?.length) cachedData?.buffer.transfer(0)
  // Write the cache on exit, so that it includes every function that has run.
  if (isWarmUp) process.on('exit', () => writeFileSync(cacheFile, script.createCachedData()))
  const loaded = new Module(file, module)
  loaded.filename = file
  script.runInThisContext().call(loaded.exports, loaded.exports, requireOf(), loaded, file, __dirname)
  return loaded.exports
}

module.exports = load(existsSync(cacheFile) && !isWarmUp ? readFileSync(cacheFile) : undefined)
