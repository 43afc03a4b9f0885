import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { NO_ROUTERS } from '@cluster/testkit'
import { planPeers, takenPort } from './plan.ts'

/** What tests need to run `pnpm start` beside other tests, and beside the user's own cluster. */

/**
 * No two of these offsets share a port, since a peer has six adjacent ports and the next peer's are 100 higher. All of
 * their ports are below those that `freePort` gives to other tests.
 */
const OFFSETS = Array.from({ length: 16 }, (_, index) => 300 + 6 * index)

/** Returns a `--port-offset` whose ports are free. No other caller gets it while this process runs. */
export async function reservePortOffset(): Promise<number> {
  for (const offset of OFFSETS) {
    // Listening on the port below the gateway's serves as a lock.
    const lock = createServer((socket) => socket.destroy()).unref()
    const isLocked = await once(lock.listen(8089 + offset, '127.0.0.1'), 'listening').then(
      () => true,
      () => false,
    )
    if (isLocked && (await takenPort(planPeers(3, '', offset))) === undefined) return offset
    lock.close()
  }
  throw new Error(`all ${OFFSETS.length} port offsets from ${OFFSETS[0]} up are in use: stop some test processes`)
}

/** The environment of a new user with this home directory, whose peers contact no other machine. */
export const environmentOf = (home: string): NodeJS.ProcessEnv => ({
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('XDG_'))),
  ...NO_ROUTERS,
  CLUSTER_MDNSINTERVAL: '0s',
  HOME: home,
})

/** A program that keeps running in a terminal. Disposing it presses Ctrl-C. */
export class Program {
  output = ''
  readonly closed: Promise<number | null>
  readonly #child: ChildProcess

  constructor(program: string, args: readonly string[], options: Pick<SpawnOptions, 'cwd' | 'env'>) {
    const child = spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'], detached: true })
    this.#child = child
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (chunk) => {
        this.output += chunk
        child.emit('output')
      })
    this.closed = once(child, 'close').then(([code]) => code)
  }

  /** Resolves when the program has printed this text. */
  async printed(text: string): Promise<void> {
    while (!this.output.includes(text)) {
      const hasEnded = await Promise.race([once(this.#child, 'output').then(() => false), this.closed.then(() => true)])
      if (hasEnded) throw new Error(`ended without "${text}":\n${this.output}`)
    }
  }

  /** Signals the whole process group, as a terminal does. */
  end(signal: NodeJS.Signals): Promise<number | null> {
    const { pid, exitCode, signalCode } = this.#child
    if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, signal)
    return this.closed
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.end('SIGINT')
  }
}
