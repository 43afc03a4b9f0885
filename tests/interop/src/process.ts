import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/** A long-running child process and its log. It never outlives the tests. */
export class RunningProgram {
  readonly name: string
  /** Everything written to standard error. */
  log = ''
  readonly #child: ChildProcess
  readonly #closed: Promise<unknown>
  readonly #firstLine: Promise<unknown[]>
  #running = true

  constructor(name: string, program: string, args: readonly string[], env: NodeJS.ProcessEnv = {}) {
    this.name = name
    // The child's standard input stays open as long as this process runs.
    const child = spawn(program, [...args], { env: { ...process.env, ...env }, stdio: ['pipe', 'pipe', 'pipe'] })
    this.#child = child
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      this.log += chunk
    })
    const onExit = () => child.kill('SIGKILL')
    process.once('exit', onExit)
    this.#closed = once(child, 'close').finally(() => {
      this.#running = false
      process.off('exit', onExit)
    })
    this.#firstLine = Promise.race([once(createInterface(child.stdout), 'line'), this.#closed.then(() => [])])
  }

  get running(): boolean {
    return this.#running
  }

  /** Returns the first line of standard output. Rejects if the process exits first. */
  async firstLine(): Promise<string> {
    const [line] = await this.#firstLine
    if (typeof line !== 'string') throw new Error(`${this.name} exited\n${this.tail()}`)
    return line
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#closed
  }

  async exited(timeoutMs = 20_000): Promise<void> {
    const timeout = AbortSignal.timeout(timeoutMs)
    const late = once(timeout, 'abort').then(() => {
      throw new Error(`${this.name} is still running after ${timeoutMs} ms\n${this.tail()}`)
    })
    await Promise.race([this.#closed, late])
  }

  tail(lines = 25): string {
    return `--- ${this.name}\n${this.log.trimEnd().split('\n').slice(-lines).join('\n')}`
  }
}
