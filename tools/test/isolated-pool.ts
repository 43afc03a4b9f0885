import { spawnSync } from 'node:child_process'
import { isolatedNode } from '@cluster/testkit/go-cluster'
import { goPeerProgram, kuboProgram } from '@cluster/testkit/go-programs'
import { ForksPoolWorker, type PoolOptions } from 'vitest/node'

/** The options of a project whose files may start Go's service. Each file then runs in its own network namespace. */
export function isolatedPool(): Record<string, unknown> {
  const node = isolatedNode()
  if (node === undefined) return {}
  const [program, ...args] = node

  class IsolatedWorker extends ForksPoolWorker {
    /** Vitest has no option for the program that it forks. It forks before its first `await`. */
    override start(): Promise<void> {
      const { execPath } = process
      process.execPath = program
      const started = super.start()
      process.execPath = execPath
      return started
    }
  }
  const createPoolWorker = (options: PoolOptions) =>
    new IsolatedWorker({ ...options, execArgv: [...args, ...options.execArgv] })
  return { pool: { name: 'isolated', createPoolWorker }, globalSetup: ['tools/test/isolated-pool.ts'] }
}

/** Vitest's global setup. The builds need Go's registry, which the namespaces cannot reach. */
export async function setup(): Promise<void> {
  if (spawnSync('go', ['version']).status !== 0) return
  await kuboProgram()
  await goPeerProgram()
}
