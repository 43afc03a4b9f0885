import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { describe, it } from 'vitest'
import { COUNTERS } from './counters.ts'
import { MUTANTS } from './mutants.ts'
import { hasAccounts } from './seeds.ts'

const SEEDS = 10
/** The number of seeds to try if the seed recorded for an injected bug (a mutant) no longer triggers that bug. */
const SEARCHED_SEEDS = 300

const recorded = readFileSync(join(import.meta.dirname, 'seeds.txt'), 'utf8').match(/^\d+/gm) ?? []

/**
 * Runs the simulation in a child process, because the simulation replaces `setImmediate` and injects bugs by patching
 * modules as they load.
 */
async function simulate(args: readonly (string | number)[], signal: AbortSignal): Promise<string> {
  const command = ['--conditions=@cluster/source', join(import.meta.dirname, 'main.ts'), ...args.map(String)]
  const child = spawn(process.execPath, command, { signal })
  const [output, summary] = await Promise.all([text(child.stdout), text(child.stderr)])
  if (!/^\d+ seeds, /m.test(summary)) throw new Error(`the simulation did not finish: ${summary}`)
  return output
}

// The first test takes two minutes of CPU, and shares the machine with the others. The timeout only catches hangs.
describe.concurrent('a simulated cluster', { timeout: 600_000 }, () => {
  it('upholds every invariant under every kind of command and fault', async ({ expect, signal }) => {
    const ofMutants = Object.values(MUTANTS).flatMap(({ seed }) => (seed > SEEDS ? [seed] : []))
    const output = await simulate([...new Set([...recorded.map(Number), ...ofMutants]), '--seeds', SEEDS], signal)
    const lines = output.trimEnd().split('\n')
    const counts = new URLSearchParams(lines.pop()?.replaceAll(' ', '&'))
    expect(lines).toEqual([])
    expect(COUNTERS.filter((counter) => !(Number(counts.get(counter)) > 0))).toEqual([])
  })

  it('is deterministic for a seed, regardless of earlier runs', async ({ expect, signal }) => {
    const output = await simulate(['--trace', 3, 7, 3, 7], signal)
    const [first, other, ...again] = output.replace(/^add=.*\n/m, '').split(/^(?= +0\.000 peer0 has)/m)
    expect(first).toContain('the cluster has converged')
    expect(again).toEqual([first, other])
    expect(other).not.toBe(first)
  })

  it.for(Object.entries(MUTANTS).map(([name, mutant]) => ({ name, ...mutant })))(
    'catches the mutant: $bug',
    async ({ name, seed, violates }, { expect, signal }) => {
      const only = hasAccounts(seed) ? ['--accounts'] : []
      const output = await simulate(['--mutant', name, seed, '--seeds', SEARCHED_SEEDS, ...only], signal)
      expect(output).toMatch(new RegExp(`violates (${violates.join('|')}) at`))
    },
  )
})
