import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'

const APP = join(import.meta.dirname, '..')

/**
 * Builds the program into `folder` in the layout of a release: the executable is next to the bundle. Returns the path
 * of the executable.
 */
export function buildProgram(folder: string): string {
  execFileSync(process.execPath, ['build.ts', join(folder, 'dist')], { cwd: APP })
  for (const name of ['bin', 'package.json']) cpSync(join(APP, name), join(folder, name), { recursive: true })
  symlinkSync(join(APP, 'node_modules'), join(folder, 'node_modules'))
  const bin = join(folder, 'bin', 'ipfs-cluster-service.cjs')
  writeCodeCache(bin, join(folder, 'warm-up'))
  return bin
}

/**
 * Writes a V8 code cache for the built program, as a real installation has. The tests spend most of their time starting
 * processes, and the cache halves that time.
 */
function writeCodeCache(bin: string, home: string): void {
  mkdirSync(home)
  const run = (args: readonly string[], env: Readonly<Record<string, string>> = {}) =>
    spawnSync(process.execPath, [bin, '-c', join(home, 'conf'), ...args], {
      env: { PATH: process.env.PATH, HOME: home, WRITE_CODE_CACHE: '1', ...env },
    })
  run(['init'])
  // Run `daemon` with an invalid secret. It loads all its modules, which fills the cache, and then exits.
  run(['daemon'], { CLUSTER_SECRET: 'none' })
  rmSync(home, { recursive: true })
}

export interface RunOptions {
  bin: string
  home: string
  args: readonly string[]
  env?: Readonly<Record<string, string>>
  /** `null` means no input at all. */
  stdin?: string | null
  /** A command prefix that runs the program, such as with fewer privileges. */
  enter?: readonly string[]
}

export interface RunResult {
  code: number | null
  stdout: string
  stderr: string
}

export function startProgram({ bin, home, args, env = {}, enter = [] }: Omit<RunOptions, 'stdin'>) {
  mkdirSync(home, { recursive: true })
  const [program = '', ...rest] = [...enter, process.execPath, bin, ...args]
  return spawn(program, rest, {
    cwd: home,
    // Do not inherit environment variables that would affect the program.
    env: { PATH: process.env.PATH, HOME: home, XDG_CACHE_HOME: join(bin, '..', '..', 'cache'), TZ: 'UTC', ...env },
  })
}

/** Runs a command to completion. */
export async function runProgram({ stdin = null, ...options }: RunOptions): Promise<RunResult> {
  const child = startProgram(options)
  let stdout = ''
  let stderr = ''
  child.stdout.on('data', (chunk) => {
    stdout += chunk
  })
  child.stderr.on('data', (chunk) => {
    stderr += chunk
  })
  child.stdin.on('error', () => undefined)
  child.stdin.end(stdin ?? '')
  const [code] = await once(child, 'close')
  return { code, stdout, stderr }
}
