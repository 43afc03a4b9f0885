import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const TIMEOUT_MS = 60_000

export interface WarmUp {
  /** A temporary directory that is removed after the run. */
  readonly folder: string
  readonly signal: AbortSignal
  /** Starts the program. With `cached`, it writes its code cache on exit. */
  start(args: readonly string[], options?: { env?: Record<string, string>; cached?: boolean }): ChildProcess
}

/**
 * Runs a freshly built program to populate its code cache. The program is started the way users start it, because V8
 * only accepts a cache written with the same flags. A missing cache only slows startup, so a failure prints a warning
 * and the build continues.
 */
export async function warmUp(bin: string, run: (warmUp: WarmUp) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'warm-up-'))
  const children: ChildProcess[] = []
  try {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    await run({
      folder,
      signal,
      start: (args, { env = {}, cached = false } = {}) => {
        const child = spawn(bin, [...args], {
          env: { ...process.env, ...env, ...(cached ? { WRITE_CODE_CACHE: '1' } : {}) },
          stdio: ['ignore', 'pipe', 'pipe'],
        })
        children.push(child)
        return child
      },
    })
  } catch (err) {
    console.warn(
      `${bin} has no code cache and will start more slowly: ${err instanceof Error ? err.message : String(err)}`,
    )
  } finally {
    for (const child of children) child.kill('SIGKILL')
    await rm(folder, { recursive: true, force: true })
  }
}

/** Resolves with the first match in the program's output. Rejects with the full output if the program exits first. */
export async function waitForOutput(child: ChildProcess, what: RegExp, signal: AbortSignal): Promise<RegExpExecArray> {
  let output = ''
  const found = Promise.withResolvers<RegExpExecArray>()
  const read = (chunk: Buffer) => {
    output += chunk
    const match = what.exec(output)
    if (match !== null) found.resolve(match)
  }
  child.stdout?.on('data', read)
  child.stderr?.on('data', read)
  child.once('close', (code) => found.reject(new Error(`exited with code ${code}: ${output}`)))
  signal.addEventListener('abort', () =>
    found.reject(new Error(`no output matching ${what} within ${TIMEOUT_MS} ms: ${output}`)),
  )
  return found.promise
}

/** Resolves when the program exits successfully. */
export async function waitForExit(child: ChildProcess, signal: AbortSignal): Promise<void> {
  if (child.exitCode !== null) return
  child.stdout?.resume()
  child.stderr?.resume()
  const [code] = await once(child, 'close', { signal })
  if (code !== 0) throw new Error(`exited with code ${code}`)
}
