import type { Mutant } from '../../../packages/core/test/sim/mutants.ts'

/** Bugs of the embedded node, which the cluster simulation does not run. */
export const MONTH_MUTANTS: Readonly<Record<string, Mutant>> = {
  'collects-leaves': {
    bug: 'a collection deletes the raw leaves of pins',
    violates: [],
    seed: 1,
    edits: [
      {
        file: '../../ipfs-connector/src/embedded/garbage-collector.ts',
        right: 'if (link.code === raw.code) marked.add(keyOf(link))',
        wrong: 'void link',
      },
    ],
  },
  // One run shows both leaks, since the month checks disk and memory independently.
  leaks: {
    bug: 'no automatic collection is ever due, and every stored block stays in memory',
    violates: [],
    seed: 1,
    edits: [
      {
        file: 'holds/auto-gc.ts',
        right: 'return notBefore <= now && dueAt <= overdue',
        wrong: 'return false',
      },
      {
        file: '../../ipfs-connector/src/embedded/store/block-store.ts',
        right: 'const put: Put = { blocks }',
        wrong: 'const put: Put = { blocks }; (globalThis.stored ??= []).push(blocks)',
      },
    ],
  },
}
