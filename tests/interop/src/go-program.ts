import { execFile, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeEach } from 'vitest'

const run = promisify(execFile)
const MODULE = join(import.meta.dirname, '../gopeer')
const CACHE = join(import.meta.dirname, '../.cache')
const BUILD_TIMEOUT_MS = 900_000

/** Call at the top of a test file that needs Go. Without Go, its tests are skipped with a reason. */
export function needsGo(): void {
  if (spawnSync('go', ['version']).status === 0) return
  beforeEach(({ skip }) => skip('needs Go'))
}

/** Returns the path of gopeer. Each version of its sources is built once, which takes minutes. Throws without Go. */
export async function goPeerProgram(): Promise<string> {
  const names = (await readdir(MODULE)).sort()
  const files = await Promise.all(names.map((name) => readFile(join(MODULE, name))))
  const version = createHash('sha256').update(Buffer.concat(files)).digest('hex').slice(0, 16)
  const program = join(CACHE, `gopeer-${version}`)
  if (existsSync(program)) return program
  await run('go', ['version'])
  await mkdir(CACHE, { recursive: true })
  // Build under a temporary name, because several test files may build concurrently.
  const unfinished = `${program}.${process.pid}`
  await run('go', ['build', '-trimpath', '-o', unfinished, '.'], { cwd: MODULE, timeout: BUILD_TIMEOUT_MS })
  await rename(unfinished, program)
  return program
}
