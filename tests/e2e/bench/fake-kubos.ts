import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

/** Fake Kubos that pin at once whatever they are asked for. */
export interface FakeKubos extends Disposable {
  /** Of the process that has all of them. */
  readonly pid: number | undefined
  /** Multiaddresses of their RPC. */
  readonly apis: readonly string[]
  /** How many pins each holds. */
  counts(): Promise<readonly number[]>
}

/** `preloaded`: so many pins, of `cidOf('pin N')`, are there already. */
export async function startFakeKubos(count: number, preloaded = 0): Promise<FakeKubos> {
  const child = fork(join(import.meta.dirname, 'fakes.ts'), [String(count), String(preloaded)], {
    execArgv: ['--conditions=@cluster/source'],
  })
  const [apis] = await once(child, 'message')
  return {
    pid: child.pid,
    apis,
    async counts() {
      child.send('counts')
      const [counts] = await once(child, 'message')
      return counts
    },
    [Symbol.dispose]: () => void child.kill(),
  }
}
