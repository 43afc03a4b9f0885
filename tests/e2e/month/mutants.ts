import type { Mutant } from '@cluster/core/harness/mutants'

/** Bugs that the cluster simulation does not look for. They are in the peers, unless `isInCtl`. */
export const MONTH_MUTANTS: Readonly<Record<string, Mutant & { readonly isInCtl?: true }>> = {
  'malformed-root': {
    bug: 'sizes from 2^31 to 2^32 - 1 are encoded by protons-runtime, as up to release 1.3.0',
    violates: [],
    seed: 1,
    isInCtl: true,
    edits: [
      {
        file: '../../runtime/src/protobuf.ts',
        right: 'if (bits < 2n ** 32n) out.uint32(Number(bits))\n  else out.uint64(bits)',
        wrong: 'out.uint64(bits)',
      },
    ],
  },
  'serves-any-account': {
    bug: 'an account can download the content of any other',
    violates: [],
    seed: 1,
    edits: [
      {
        file: '../../account-service/src/view/view.ts',
        right: 'if (found.some(isReadable) || ',
        wrong: 'if (found.length === 0 || found.some(isReadable) || ',
      },
    ],
  },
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
