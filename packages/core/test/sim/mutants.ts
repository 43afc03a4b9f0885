import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import type { Invariant } from './environment.ts'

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
    seed: 14,
    edits: [
      {
        file: 'placement/drain.ts',
        right: "await adminStates.set('drain', peer, NEVER_EXPIRES)",
        wrong:
          "if (adminStates.has('drain', peer) && first.movable === 0) return\nawait adminStates.set('drain', peer, NEVER_EXPIRES)",
      },
    ],
  },
  'pins-to-leaving-peer': {
    bug: 'a leaving peer gets new pins, and its removal does not wait for them',
    violates: ['removal', 'durability'],
    seed: 50,
    edits: [
      {
        file: 'placement/allocation.ts',
        right: "...adminStates.peers('drain').map(",
        wrong: "...adminStates.peers('drain').filter((peer) => !adminStates.has('leave', peer)).map(",
      },
      {
        file: 'monitor/metrics-push.ts',
        right: "adminStates.peers('drain').includes(self)",
        wrong: "adminStates.has('drain', self) && !adminStates.has('leave', self)",
      },
      { file: 'node/components.ts', right: "adminStates.has('leave', self) || ", wrong: '' },
      {
        file: 'placement/reconciler/departure.ts',
        right: 'export async function assessDeparture(',
        wrong: 'const firstSeen = new WeakMap()\nexport async function assessDeparture(',
      },
      {
        file: 'placement/reconciler/departure.ts',
        right: 'const { guard } = replicas',
        wrong: `const { guard } = replicas
          const note = adminStates.get('leave', peer)
          if (note && !firstSeen.has(note)) firstSeen.set(note, (await Array.fromAsync(deps.state.list())).flat())`,
      },
      {
        file: 'placement/reconciler/departure.ts',
        right: 'if (!isListed && !holds) return',
        wrong: 'if ((!isListed && !holds) || (note && !firstSeen.get(note).some(({ cid }) => cid === pin.cid))) return',
      },
    ],
  },
  'everywhere-not-awaited': {
    bug: 'a removal does not wait for pins with factor -1',
    violates: ['removal', 'durability'],
    seed: 38,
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
    seed: 2,
    edits: [
      {
        file: 'replicas/observed.ts',
        right: 'confirmed: confirmedOf(observed)',
        wrong:
          "confirmed: [...replicas].filter(([peer, state]) => state !== 'unknown' && isAllocatedTo(pin, peer)).length",
      },
    ],
  },
  'stays-on-full-peer': {
    bug: 'a pin that does not fit stays on the full peer',
    violates: ['convergence'],
    seed: 16,
    edits: [
      { file: 'placement/reconciler/plan.ts', right: "if (cannotStore(state)) return 'cannot-store'", wrong: '' },
    ],
  },
  'trusts-cut-list': {
    bug: 'a mirror does not confirm its removals with the source',
    violates: ['bulk'],
    seed: 5,
    edits: [
      {
        file: '../../../apps/ctl/src/import/mirror-plan.ts',
        right: 'source.has && (await contradiction(source.has, removals, listed))',
        wrong: 'undefined',
      },
    ],
  },
  'no-grace-period': {
    bug: 'the content of a bulk removal is freed at once',
    violates: ['undo'],
    seed: 4,
    edits: [{ file: 'pins/bulk/apply.ts', right: 'hasGrace: !purges', wrong: 'hasGrace: false' }],
  },
  'ignores-checksum': {
    bug: 'a restore does not compare the checksum of its backup',
    violates: ['bulk'],
    seed: 4,
    edits: [{ file: '../../runtime/src/backup.ts', right: 'trailer.sha256 === sum.beforeLastLine()', wrong: 'true' }],
  },
  'unpins-requested': {
    bug: "an administrator's unpin removes a CID that accounts request",
    violates: ['hold'],
    seed: 47,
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
    seed: 47,
    edits: [
      {
        file: 'accounts/leader/observe.ts',
        right: 'holdersOf(watched).length >= neededOf(watched)',
        wrong: 'holdersOf(watched).length >= 1',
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
export function plant(name: string): Mutant {
  const mutant = Object.hasOwn(MUTANTS, name) ? MUTANTS[name] : undefined
  if (mutant === undefined) throw new RangeError(`unknown mutant ${name}: try ${Object.keys(MUTANTS).join(', ')}`)
  const sources = patchedSources(name, mutant)
  registerHooks({
    load(url, context, nextLoad) {
      const source = sources.get(url)
      return source === undefined ? nextLoad(url, context) : { format: 'module-typescript', source, shortCircuit: true }
    },
  })
  return mutant
}
