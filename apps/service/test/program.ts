import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { guardVariables } from '@cluster/testkit'

/** The launcher of the built program. Run `pnpm build` after a change. */
export const SERVICE = join(import.meta.dirname, '../bin/ipfs-cluster-service')

export interface RunOptions {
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

export function startProgram({ home, args, env = {}, enter = [] }: Omit<RunOptions, 'stdin'>) {
  mkdirSync(home, { recursive: true })
  const [program = '', ...rest] = [...enter, SERVICE, ...args]
  return spawn(program, rest, {
    cwd: home,
    // Do not inherit environment variables that would affect the program.
    env: {
      ...guardVariables(),
      PATH: process.env.PATH,
      HOME: home,
      XDG_CACHE_HOME: join(home, '..', 'cache'),
      TZ: 'UTC',
      ...env,
    },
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
