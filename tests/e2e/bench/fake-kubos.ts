import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'

/** Fake Kubos that pin any CID immediately. */
export interface FakeKubos extends Disposable {
  /** The pid of the process that runs all the fakes. */
  readonly pid: number | undefined
  /** The RPC API multiaddress of each fake. */
  readonly apis: readonly string[]
  /** Returns the number of pins that each fake holds. */
  counts(): Promise<readonly number[]>
}

/** Each fake starts with `preloaded` pins, with the CIDs `cidOf('pin N')`. */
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
