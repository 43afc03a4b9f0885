import { type ChildProcess, execFile, fork } from 'node:child_process'
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { ToInside } from './inside.ts'

const run = promisify(execFile)
const INSIDE = fileURLToPath(new URL('inside.ts', import.meta.url))

/** `unshare` options for a host: a network namespace, and a mount namespace for its DNS configuration. */
const UNSHARE = ['--net', '--mount']

/** Returns a skip reason if the program is not installed. */
export const missingProgram = (name: string, versionArg = '-V'): Promise<string | undefined> =>
  run(name, [versionArg]).then(
    () => undefined,
    () => `\`${name}\` is missing`,
  )

/** Returns the reason why this machine cannot run the lab, or undefined if it can. */
export async function labObstacle(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'only Linux has network namespaces'
  if (process.getuid?.() !== 0) return 'only root can create network namespaces'
  const missing = await Promise.all(['ip', 'tc', 'nsenter'].map((name) => missingProgram(name)))
  return (
    missing.find((why) => why !== undefined) ??
    run('unshare', [...UNSHARE, 'true']).then(
      () => undefined,
      () => 'network namespaces are not allowed here',
    )
  )
}

/** A network namespace, which lasts as long as the process that runs in it. */
export class Namespace implements AsyncDisposable {
  readonly #keeper: ChildProcess

  private constructor(keeper: ChildProcess) {
    this.#keeper = keeper
  }

  static async create(): Promise<Namespace> {
    const keeper = fork(INSIDE, { execPath: 'unshare', execArgv: [...UNSHARE, process.execPath] })
    await once(keeper, 'message')
    return new Namespace(keeper)
  }

  get pid(): string {
    return String(this.#keeper.pid)
  }

  /** A command prefix that runs the command in this namespace. */
  get enter(): readonly [string, ...string[]] {
    return ['nsenter', `--net=/proc/${this.pid}/ns/net`, `--mount=/proc/${this.pid}/ns/mnt`]
  }

  async run(...command: readonly string[]): Promise<string> {
    const [program, ...args] = this.enter
    return (await run(program, [...args, ...command])).stdout
  }

  /** Forwards a loopback port outside the namespace to a port inside it. */
  async expose(port: number): Promise<number> {
    const server = createServer()
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    const address = server.address()
    await this.#send({ port }, server)
    server.close()
    if (address === null || typeof address === 'string') throw new Error('expected a TCP address')
    return address.port
  }

  /** Sets the DNS names that programs in the namespace can resolve. All other names fail. */
  setNames(names: Readonly<Record<string, string>>): Promise<void> {
    return this.#send({ names })
  }

  async #send(message: ToInside, server?: Server): Promise<void> {
    const done = once(this.#keeper, 'message')
    this.#keeper.send(message, server)
    await done
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#keeper, 'exit')
    if (this.#keeper.connected) this.#keeper.disconnect()
    if (this.#keeper.exitCode === null) await ended
  }
}
