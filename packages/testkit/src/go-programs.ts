import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'

const TESTS = join(import.meta.dirname, '../../../tests')
/** The programs are kept beside Go's own cache, so that all clones share them. */
const CACHE = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'ipfs-cluster-tests')
const BUILD_TIMEOUT_MS = 1_800_000

/** Builds the package `main` of a Go module, unless this version of the module has been built. Throws without Go. */
async function build(name: string, module: string, main: string): Promise<string> {
  const sources = (await readdir(module)).filter((file) => /^go\.(mod|sum)$|\.go$/.test(file)).sort()
  const contents = await Promise.all(sources.map((file) => readFile(join(module, file))))
  const version = createHash('sha256').update(Buffer.concat(contents)).digest('hex').slice(0, 16)
  const program = join(CACHE, `${name}-${version}`)
  if (existsSync(program)) return program
  await mkdir(CACHE, { recursive: true })
  // Build under a temporary name, because several processes may build concurrently.
  const unfinished = `${program}.${process.pid}`
  const args = ['build', '-trimpath', '-ldflags=-s -w', '-o', unfinished, main]
  // The tests' setup removes the caller's proxy variables, and keeps them only under npm's names.
  const { npm_config_https_proxy: HTTPS_PROXY, npm_config_noproxy: NO_PROXY } = process.env
  const env = { HTTPS_PROXY, NO_PROXY, ...process.env }
  await promisify(execFile)('go', args, { cwd: module, env, timeout: BUILD_TIMEOUT_MS })
  await rename(unfinished, program)
  return program
}

const builtOnce = (name: string, module: string, main: string): (() => Promise<string>) => {
  let built: Promise<string> | undefined
  return () => {
    built ??= build(name, join(TESTS, module), main)
    return built
  }
}

/** Returns the path of Kubo's `ipfs`. The first build takes minutes. */
export const kuboProgram = builtOnce('ipfs', 'kubo', 'github.com/ipfs/kubo/cmd/ipfs')

/** Returns the path of `gopeer`. The first build takes minutes. */
export const goPeerProgram = builtOnce('gopeer', 'interop/gopeer', '.')
