import { type CidText, type Pin, pinOf } from '@cluster/interface'
import { memoryStores } from '@cluster/pinset'
import { asStored } from '@cluster/pinset/harness'
import { type Entry, EntryType } from '@cluster/raft'
import { MemoryLogger, SeededRandom, VirtualClock } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { PinState } from '../../src/log/pin-state.ts'
import { cidOf, command, PEERS, pinEntry, unpinEntry } from '../commands.ts'
import { inKeyOrder, pinsOf } from './pin-state.suite.ts'

type Step = { readonly entry: Entry; readonly cid?: CidText; readonly pin?: Pin }

/** A random command at `index`, often for a CID that was used before, with a random subset of options. */
const randomStep = (random: SeededRandom, index: number): Step => {
  const cid = cidOf(random.int(0, 12))
  if (random.chance(0.1)) return { entry: command(index, random.bytes(random.int(0, 40))) }
  if (random.chance(0.3)) return { entry: unpinEntry(index, cid), cid }
  const pin = {
    ...pinOf(cid, {
      name: random.pick(['', 'a', 'long ☃ name']),
      mode: random.pick(['recursive', 'direct']),
      metadata: random.pick([{}, { a: '1' }, { b: '2', c: '' }]),
      expireAt: random.chance(0.5) ? BigInt(random.int(1, 2 ** 40)) * 1_000_003n : undefined,
      pinUpdate: random.chance(0.5) ? cidOf(99) : undefined,
      replicationFactorMin: random.int(-1, 3),
      userAllocations: random.pick([[], [PEERS[2]]]),
    }),
    allocations: random.pick([[], [PEERS[0]], [PEERS[1], PEERS[0]]]),
    reference: random.chance(0.5) ? cidOf(98) : undefined,
    timestamp: random.chance(0.5) ? BigInt(index) * 1_000_000_007n : undefined,
  }
  return { entry: pinEntry(index, pin), cid, pin }
}

/**
 * Computes the expected pinset. Each pin is exactly what the last write for its CID contained, and inherits no fields
 * from earlier writes.
 */
const fold = (steps: readonly Step[]): readonly Pin[] => {
  const pins = new Map<CidText, Pin>()
  for (const { cid, pin } of steps) {
    if (cid === undefined) continue
    if (pin === undefined) pins.delete(cid)
    else pins.set(cid, asStored(pin))
  }
  return inKeyOrder([...pins.keys()]).flatMap((cid) => pins.get(cid) ?? [])
}

export function foldSuite(firstSeed: number, lastSeed: number): void {
  describe('the state is the fold of its log', () => {
    for (let seed = firstSeed; seed <= lastSeed; seed++) {
      test(`seed ${seed}: in batches of any size, with restarts, repeated entries and snapshots in between`, async () => {
        const random = new SeededRandom(seed)
        const stores = memoryStores()
        const steps: Step[] = []
        const open = () => PinState.open({ stores, clock: new VirtualClock(), logger: new MemoryLogger() })
        let state = await open()
        for (let round = 0; round < 12; round++) {
          const first = state.appliedIndex() + 1
          const batch = Array.from({ length: random.int(1, 12) }, (_, i) => randomStep(random, first + i))
          const repeated = random.chance(0.3) ? steps.slice(-random.int(1, 3)) : []
          await state.apply([...repeated, ...batch].map(({ entry }) => entry))
          steps.push(...batch)
          if (random.chance(0.2)) state.skipTo(state.appliedIndex() + 1)
          const skipped = state.appliedIndex() - (steps.at(-1)?.entry.index ?? 0)
          for (let i = 0; i < skipped; i++) {
            steps.push({ entry: { index: first, term: 1, type: EntryType.noop, data: new Uint8Array() } })
          }
          if (random.chance(0.2)) {
            await state.close()
            state = await open()
          }
          if (random.chance(0.2)) {
            const snapshot = await state.snapshot()
            const bytes = await Array.fromAsync(snapshot.read())
            await snapshot.close()
            const index = state.appliedIndex()
            const meta = { index, term: 1, configuration: { servers: [] }, configurationIndex: 0 }
            await state.restore(
              meta,
              (async function* () {
                yield* bytes
              })(),
            )
          }
          const expected = fold(steps)
          expect(await pinsOf(state)).toEqual(expected)
          expect(state.count).toBe(expected.length)
        }
        await state.close()
      })
    }
  })
}
