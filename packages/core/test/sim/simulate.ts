import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

const recorded = readFileSync(join(import.meta.dirname, 'seeds.txt'), 'utf8').match(/^\d+/gm) ?? []
export const REGRESSION_SEEDS: readonly number[] = recorded.map(Number)

/**
 * Runs the simulation in a child process, because the simulation replaces `setImmediate` and injects bugs by patching
 * modules as they load.
 */
export async function simulate(args: readonly (string | number)[], signal: AbortSignal): Promise<string> {
  const command = ['--conditions=@cluster/source', join(import.meta.dirname, 'main.ts'), ...args.map(String)]
  const child = spawn(process.execPath, command, { signal })
  const [output, summary] = await Promise.all([text(child.stdout), text(child.stderr)])
  if (!/^\d+ seeds, /m.test(summary)) throw new Error(`the simulation did not finish: ${summary}`)
  return output
}
