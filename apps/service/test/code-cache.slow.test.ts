import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'

const DIST = join(import.meta.dirname, '../dist')
/** The start script passes these flags to Node. V8 rejects a code cache that was written with different flags. */
const FLAGS = /^flags='?([^'\n]+)/m
const script = readFileSync(join(import.meta.dirname, '../bin/ipfs-cluster-service'), 'utf8')
const flags = FLAGS.exec(script)?.[1]?.split(' ') ?? []

/** Runs in a separate process, because V8 reuses code it has already compiled and would ignore the cache. */
const LOAD = `
  const { readFileSync } = require('node:fs')
  const { constants, Script } = require('node:vm')
  const [file, cache] = process.argv.slice(1)
  const script = new Script(readFileSync(file, 'utf8'), {
    filename: file,
    cachedData: readFileSync(cache),
    importModuleDynamically: constants.USE_MAIN_CONTEXT_DEFAULT_LOADER,
  })
  console.log(script.cachedDataRejected ? 'refused' : 'taken')`

it.each(['program', 'daemon'])('V8 accepts the built code cache for %s', (name) => {
  expect(flags).not.toEqual([])
  const args = [...flags, '-e', LOAD, join(DIST, 'program.cjs'), join(DIST, `${name}.${process.arch}.cache`)]
  expect(execFileSync(process.execPath, args, { encoding: 'utf8' }).trim()).toBe('taken')
})
