import { registerHooks } from 'node:module'
import { type Mutant, patchedSources } from '../../../packages/core/test/sim/mutants.ts'

/** The name of the mutant below, which the cluster simulation does not have. */
export const LEAKS = 'leaks'

/** One run shows both leaks, since the month checks disk and memory independently. */
const MUTANT: Mutant = {
  bug: 'no automatic collection is ever due, and every stored block stays in memory',
  violates: [],
  seed: 1,
  edits: [
    {
      file: 'replication/retention/auto-gc.ts',
      right: 'return notBefore <= now && dueAt <= overdue',
      wrong: 'return false',
    },
    {
      file: '../../ipfs-connector/src/embedded/store/block-store.ts',
      right: 'const put: Put = { blocks }',
      wrong: 'const put: Put = { blocks }; (globalThis.stored ??= []).push(blocks)',
    },
  ],
}

/** Patches the sources as they are loaded. */
export function plantLeaks(): void {
  const sources = patchedSources(LEAKS, MUTANT)
  registerHooks({
    load(url, context, nextLoad) {
      const source = sources.get(url)
      return source === undefined ? nextLoad(url, context) : { format: 'module-typescript', source, shortCircuit: true }
    },
  })
}
