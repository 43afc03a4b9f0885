import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'

// Soaks, rounds and benchmarks run without Vitest, and must not contact other machines either.
createRequire(import.meta.url)('../../../tools/test/offline.cjs')

/** The programs' launchers, as installed. */
export const SERVICE = fileURLToPath(new URL('../../../apps/service/bin/ipfs-cluster-service', import.meta.url))
export const CTL = fileURLToPath(new URL('../../../apps/ctl/bin/ipfs-cluster-ctl', import.meta.url))

export interface Programs {
  readonly service: string
  readonly ctl: string
}

export interface CommandResult {
  code: number | null
  stdout: string
  stderr: string
}

export interface CommandOptions {
  env?: NodeJS.ProcessEnv
  cwd?: string
  stdin?: string
  /** The command is killed after this time, and the result has the code null. */
  timeoutMs?: number
  /** A command prefix that runs the program elsewhere, such as in a namespace. */
  enter?: readonly string[] | undefined
}

export interface RunningCommand {
  readonly ended: Promise<CommandResult>
  readonly isRunning: boolean
  /** The output so far. */
  readonly stderr: string
  /** Sends SIGINT, like Ctrl-C. */
  interrupt(): Promise<CommandResult>
}

export const runCommand = (
  program: string,
  args: readonly string[],
  options?: CommandOptions,
): Promise<CommandResult> => startCommand(program, args, options).ended

export function startCommand(
  program: string,
  args: readonly string[],
  { env, cwd, stdin, timeoutMs = 60_000, enter = [] }: CommandOptions = {},
): RunningCommand {
  const [first = '', ...rest] = [...enter, program, ...args]
  const child = spawn(first, rest, {
    env: { ...process.env, ...env },
    cwd,
    timeout: timeoutMs,
  })
  let stdout = ''
  let stderr = ''
  child.stdout.setEncoding('utf8').on('data', (chunk) => {
    stdout += chunk
  })
  child.stderr.setEncoding('utf8').on('data', (chunk) => {
    stderr += chunk
  })
  // Ignore a broken pipe: a command may exit without reading its input, and only its exit code and output matter.
  child.stdin.on('error', (err: NodeJS.ErrnoException) => {
    if (err.code !== 'EPIPE') throw err
  })
  child.stdin.end(stdin)
  const ended = once(child, 'close').then(([code]) => ({ code, stdout, stderr }))
  return {
    ended,
    get isRunning() {
      return child.exitCode === null && child.signalCode === null
    },
    get stderr() {
      return stderr
    },
    interrupt() {
      child.kill('SIGINT')
      return ended
    },
  }
}
