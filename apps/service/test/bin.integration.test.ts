import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { temporaryFolder } from './folder.ts'

/** Simulates how Node behaves for a user id without a passwd entry, as is common in containers. */
const NAMELESS = `
const os = require('node:os')
const unknown = () => { throw new Error('ENOENT') }
os.userInfo = unknown
os.homedir = () => process.env.HOME ?? unknown()`

it.each(['service', 'ctl'])('ipfs-cluster-%s runs without HOME for a user with no passwd entry', (name) => {
  const folder = temporaryFolder()
  const at = (path: string) => join(folder, path)
  cpSync(join(import.meta.dirname, '../..', name, 'bin'), at('bin'), { recursive: true })
  mkdirSync(at('dist'))
  // The real bundle reads the home directory as soon as it is loaded.
  writeFileSync(
    at('dist/index.cjs'),
    `const home = require('node:os').homedir(); exports.main = async () => console.log(home)`,
  )
  writeFileSync(at('nameless.cjs'), NAMELESS)
  const args = ['--require', at('nameless.cjs'), at(`bin/ipfs-cluster-${name}.cjs`)]
  for (const env of [{}, { HOME: '' }]) {
    expect(execFileSync(process.execPath, args, { env, encoding: 'utf8', stdio: 'pipe' })).toBe('/\n')
  }
})
