/** Other packages import this as `@cluster/core/harness/mutants`. It must load no source file, since it patches them. */

import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import type { Invariant } from './environment.ts'
import { SCRIPTED_SEED } from './seeds.ts'

interface Edit {
  /** The file to patch, relative to this package's `src` directory. */
  readonly file: string
  readonly right: string
  readonly wrong: string
}

export interface Mutant {
  readonly bug: string
  readonly edits: readonly Edit[]
  /** The bug must violate at least one of these invariants. */
  readonly violates: readonly Invariant[]
  /** A simulation seed that triggered this bug. It was found by the most recent search for such seeds. */
  readonly seed: number
}

/** Bugs that the simulation must catch. */
export const MUTANTS: Readonly<Record<string, Mutant>> = {
  'repeated-drain': {
    bug: 'a repeated drain waits only for the pins that it has moved itself',
    violates: ['drain'],
    seed: 99,
    edits: [
      {
        file: 'placement/moves/drain.ts',
        right: "await adminStates.set('drain', peer, NEVER_EXPIRES)",
        wrong:
          "if (adminStates.has('drain', peer) && first.movable === 0) return\nawait adminStates.set('drain', peer, NEVER_EXPIRES)",
      },
    ],
  },
  'leaves-too-early': {
    bug: 'a peer leaves once its pins have new peers, without waiting for their replicas',
    violates: ['removal', 'durability'],
    seed: SCRIPTED_SEED,
    edits: [
      {
        file: 'placement/reconciler/leave.ts',
        right: 'if (departure.movable > 0 && ',
        wrong: 'if (departure.unplaced === 0) return true\nif (departure.movable > 0 && ',
      },
    ],
  },
  'everywhere-not-awaited': {
    bug: 'a drain or removal does not wait for pins with factor -1',
    violates: ['drain', 'removal', 'durability'],
    seed: 665,
    edits: [
      {
        file: 'placement/reconciler/departure.ts',
        right: 'if (isEverywhere(pin)) counts.everywhere++',
        wrong: 'if (isEverywhere(pin)) return void counts.everywhere++',
      },
    ],
  },
  'counts-allocations': {
    bug: 'allocations to live peers count as replicas',
    violates: ['health'],
    seed: 1,
    edits: [
      {
        file: 'holdings/verdicts.ts',
        right: "state: isConfirmed(state) ? 'pinned'",
        wrong: "state: state !== 'unknown' && isAllocatedTo(pin, name) ? 'pinned'",
      },
    ],
  },
  'stays-on-full-peer': {
    bug: 'a pin that does not fit stays on the full peer',
    violates: ['repair', 'convergence'],
    seed: 5362,
    edits: [
      {
        file: 'placement/reconciler/plan.ts',
        right: "if (cannotStore(state)) return 'cannot-store'",
        wrong: '',
      },
    ],
  },
  'trusts-cut-list': {
    bug: 'a mirror does not confirm its removals with the source',
    violates: ['bulk'],
    seed: SCRIPTED_SEED,
    edits: [
      {
        file: '../../pinset/src/import-plan/mirror-plan.ts',
        right: 'source.has && (await contradiction(source.has, removals, listed))',
        wrong: 'undefined',
      },
    ],
  },
  'no-grace-period': {
    bug: 'the content of a bulk removal is freed at once',
    violates: ['undo'],
    seed: 5056,
    edits: [{ file: 'claims/bulk/apply.ts', right: 'hasGrace: !purges', wrong: 'hasGrace: false' }],
  },
  'ignores-checksum': {
    bug: 'a restore does not compare the checksum of its backup',
    violates: ['bulk'],
    seed: SCRIPTED_SEED,
    edits: [{ file: '../../runtime/src/backup.ts', right: 'trailer.sha256 === sum.beforeLastLine()', wrong: 'true' }],
  },
  'unpins-requested': {
    bug: "an administrator's unpin removes a CID that accounts request",
    violates: ['claim'],
    seed: 247,
    edits: [
      {
        file: '../../accounts/src/combine.ts',
        right: 'if (needs.length === 0) {',
        wrong: 'if (needs.length === 0 || written === undefined) {',
      },
    ],
  },
  'pinned-too-early': {
    bug: 'a request is reported as pinned after its first replica',
    violates: ['status'],
    seed: 17,
    edits: [
      {
        file: 'holdings/verdicts.ts',
        right: 'replicationOf(request.minimum,',
        wrong: 'replicationOf(1,',
      },
    ],
  },
  'one-view': {
    bug: 'each end of a broken link coordinates, and declares the other end failed',
    violates: ['moves'],
    seed: 21,
    edits: [
      {
        file: 'placement/reconciler/coordinator.ts',
        right: 'if (leader === deps.self && candidates.includes(leader)) return leader',
        wrong: 'return candidates[0]',
      },
      {
        file: 'membership/peers/connectivity.ts',
        right: 'isReachedByOthers(peer: PeerId): boolean {',
        wrong: 'isReachedByOthers(peer: PeerId): boolean { return false',
      },
    ],
  },
  'stays-on-read-only-peer': {
    bug: 'a peer with a read-only disk is never replaced',
    violates: ['repair'],
    seed: SCRIPTED_SEED,
    edits: [
      {
        file: 'placement/reconciler/plan.ts',
        right: 'if (cannotStore(state))',
        wrong: "if (cannotStore(state) && state !== 'read-only')",
      },
    ],
  },
  'no-top-up': {
    bug: 'a pin never returns to its maximum',
    violates: ['repair'],
    seed: 94,
    edits: [{ file: 'placement/reconciler/plan.ts', right: 'wantsMore = restores || ', wrong: 'wantsMore = ' }],
  },
  'drops-before-copy': {
    bug: 'a rebalance drops a replica before the new one exists',
    violates: ['voluntary'],
    seed: SCRIPTED_SEED,
    edits: [
      {
        file: 'placement/reconciler/plan.ts',
        right: '!wanted.includes(peer) && hasArrived',
        wrong: '!wanted.includes(peer) && isCovered',
      },
    ],
  },
  'rebalances-across-domains': {
    bug: "a rebalance moves a failure domain's last replica to a domain that has one",
    violates: ['voluntary'],
    seed: 22,
    edits: [
      {
        file: 'placement/allocator/balance.ts',
        right:
          'if (parts.every((peers) => domains.spreadOf(withPeerReplaced(peers, from, to)) >= domains.spreadOf(peers)))',
        wrong: '',
      },
      {
        file: 'placement/reconciler/plan.ts',
        right: 'const wanted = domains.trim(staying, max)',
        wrong: 'const wanted = staying.slice(0, max)',
      },
    ],
  },
  'collects-unconfirmed': {
    bug: 'garbage collection deletes the blocks of a pin without a confirmed replica',
    violates: ['gc'],
    seed: 240,
    edits: [
      {
        file: 'holds/collect.ts',
        right: "await plan.keep(collection.list('paused', paused.listing), options)",
        wrong: '',
      },
    ],
  },
  'empty-lease': {
    bug: 'the nodes of a lease link to none of its blocks',
    violates: ['add'],
    seed: 48,
    edits: [{ file: '../../replica/src/blocks/store/writer.ts', right: 'rawLinks(cidsOf(leased(refs)))', wrong: '[]' }],
  },
  'lease-ends-before-pin': {
    bug: 'a lease ends with its upload, before IPFS has pinned the content',
    violates: ['add'],
    seed: 48,
    edits: [{ file: '../../replica/src/blocks/store/leases.ts', right: 'if (roots.length === 0)', wrong: 'if (true)' }],
  },
  'collects-leased': {
    bug: 'an embedded node collects the blocks of a lease whose nodes are not pinned',
    violates: ['add'],
    seed: 48,
    edits: [
      { file: 'holds/collect.ts', right: '[...blocks, ...leased]', wrong: '[...blocks]' },
      { file: 'holds/collect.ts', right: 'takeNeeded: takeAdded &&', wrong: 'takeNeeded: undefined &&' },
    ],
  },
  'keeps-interrupted': {
    bug: 'a forced collection leaves the leases of interrupted uploads',
    violates: ['lease'],
    seed: 58,
    edits: [
      {
        file: '../../replica/src/blocks/store/leases.ts',
        right: 'releaseInterrupted(): void {',
        wrong: 'releaseInterrupted(): void { return',
      },
    ],
  },
  'collects-trash': {
    bug: 'an automatic collection ignores the grace period',
    violates: ['deadline'],
    seed: 68,
    edits: [{ file: 'holds/collect.ts', right: "collection.reads('marked')", wrong: 'false' }],
  },
  'halves-deadline': {
    bug: 'the grace period of a single removal ends early',
    violates: ['deadline'],
    seed: 68,
    edits: [
      {
        file: '../../replica/src/history/grace-rules.ts',
        right: 'start + this.#deps.settings.gracePeriodMs)',
        wrong: 'start + this.#deps.settings.gracePeriodMs / 2)',
      },
    ],
  },
  'second-period': {
    bug: 'the content of a bulk removal gets another grace period when it is unpinned',
    violates: ['deadline'],
    seed: 68,
    edits: [{ file: 'holds/unpin.ts', right: 'if (!removedAt ||', wrong: 'if (true ||' }],
  },
  'sweeps-restored': {
    bug: 'a running collection does not learn of the pins that are restored meanwhile',
    violates: ['add'],
    seed: 68,
    edits: [{ file: 'holds/collect.ts', right: 'takeNeeded: takeAdded &&', wrong: 'takeNeeded: undefined &&' }],
  },
  'resends-write': {
    bug: 'a write whose reply is lost is sent again, although it may have been applied',
    violates: ['linearizability'],
    seed: 6,
    edits: [
      {
        file: '../../consensus-raft/src/session/raft-consensus.ts',
        right: 'await attempt.lookUp(call)',
        wrong: '{ index: 0, outcomes: [] }',
      },
    ],
  },
  'ignores-term': {
    bug: 'a leader that was elected again commits a delayed write, which its sender has meanwhile sent to another',
    violates: ['linearizability'],
    seed: 26,
    edits: [{ file: '../../consensus-raft/src/session/leader-writes.ts', right: 'term: write.term', wrong: '' }],
  },
  'trusts-pin-list': {
    bug: 'a listed replica counts without being read',
    violates: ['durability'],
    seed: 1162,
    edits: [
      {
        file: 'holdings/own-holdings.ts',
        right: 'const stored = await state.get(pin.cid)',
        wrong: "return 'intact'\nconst stored = undefined",
      },
    ],
  },
}

/** Returns the patched source files of a mutant by URL. Throws if a patch no longer applies. */
export function patchedSources(name: string, mutant: Mutant): ReadonlyMap<string, string> {
  const sources = new Map<string, string>()
  for (const { file, right, wrong } of mutant.edits) {
    const url = new URL(`../../src/${file}`, import.meta.url)
    const pieces = (sources.get(url.href) ?? readFileSync(url, 'utf8')).split(right)
    if (pieces.length !== 2)
      throw new Error(`${file} has "${right}" ${pieces.length - 1} times, not once: update ${name} in mutants.ts`)
    sources.set(url.href, pieces.join(wrong))
  }
  return sources
}

/** Injects the named bug by patching the source files as they are loaded. */
export function plant(name: string, known: Readonly<Record<string, Mutant>> = MUTANTS): Mutant {
  const mutant = Object.hasOwn(known, name) ? known[name] : undefined
  if (mutant === undefined) throw new RangeError(`unknown mutant ${name}: try ${Object.keys(known).join(', ')}`)
  const sources = patchedSources(name, mutant)
  registerHooks({
    load(url, context, nextLoad) {
      const source = sources.get(url)
      return source === undefined ? nextLoad(url, context) : { format: 'module-typescript', source, shortCircuit: true }
    },
  })
  return mutant
}
