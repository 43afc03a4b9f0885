import assert from 'node:assert/strict'
import type { SeededRandom } from '@cluster/testkit'
import type { Entry, HardState, Index, SnapshotMeta } from '../../src/core/types.ts'
import type { RaftStorage, StorageWrite } from '../../src/ports.ts'
import { command, plain, snapshotMeta } from '../../src/testing/entries.ts'

/** The expected contents of the storage. */
export interface Model {
  readonly hardState: HardState
  readonly entries: readonly Entry[]
  /** Entries below this index may have been deleted. */
  readonly compacted: Index
  readonly snapshot: SnapshotMeta | undefined
}

export const EMPTY: Model = { hardState: { term: 0, vote: undefined }, entries: [], compacted: 0, snapshot: undefined }

export interface Operation {
  readonly name: string
  readonly run: (storage: RaftStorage) => Promise<void>
  /** The operation's effect on the model, as steps. A crash may occur after any of them. */
  readonly steps: readonly Step[]
  /**
   * Steps that run concurrently with `steps`. After a crash, any number of the leading steps of each list may have
   * completed.
   */
  readonly alongside?: readonly Step[]
}

type Step = (model: Model) => Model

const lastOf = (model: Model): Index => model.entries.at(-1)?.index ?? model.snapshot?.index ?? 0

/**
 * Models how startup recovers from a crash that occurred after a snapshot was installed, but before the log was reset.
 */
function settled(model: Model): Model {
  const { snapshot, entries } = model
  if (!snapshot) return model
  const same = entries.find(({ index }) => index === snapshot.index)
  const isSuperseded =
    lastOf({ ...model, snapshot: undefined }) < snapshot.index || (same && same.term !== snapshot.term)
  if (!isSuperseded) return model
  const { term } = snapshot
  const hardState = model.hardState.term < term ? { ...model.hardState, term, vote: undefined } : model.hardState
  return { ...model, hardState, entries: [], compacted: snapshot.index + 1 }
}

/** The initial model, and the model after each step. */
function trail(model: Model, steps: readonly Step[]): readonly Model[] {
  const models = [model]
  for (const step of steps) models.push(step(models.at(-1) ?? model))
  return models
}

/** The model after the operation completes. */
export const after = (model: Model, { steps, alongside = [] }: Operation): Model =>
  [...steps, ...alongside].reduce((state, next) => next(state), model)

/** The possible models after a crash during the operation. */
export const prefixes = (model: Model, { steps, alongside = [] }: Operation): readonly Model[] =>
  trail(model, steps).flatMap((one) => trail(one, alongside))

export type StoredState = Awaited<ReturnType<RaftStorage['open']>>

/** Returns the model that matches the stored state. Throws if none does, which means that durability was violated. */
export function matching(possible: readonly Model[], found: StoredState, where: string): Model {
  const failures: unknown[] = []
  for (const candidate of possible) {
    const model = settled(candidate)
    try {
      const first = found.entries[0]?.index ?? model.compacted
      assert.ok(
        first <= Math.max(1, model.compacted),
        `the log starts at ${first}, expected at most ${model.compacted}`,
      )
      const expected = model.entries.filter(({ index }) => index >= first)
      assert.deepEqual(plain(found.entries), plain(expected))
      assert.deepEqual(found.hardState, model.hardState)
      assert.deepEqual(found.snapshot, model.snapshot)
      return { ...model, entries: expected }
    } catch (err) {
      failures.push(err)
    }
  }
  throw new AggregateError(failures, `${where}: the stored state matches no expected state`)
}

/** Picks a random next operation. */
export function draw(random: SeededRandom, model: Model): Operation {
  const choice = random.next()
  if (choice < 0.6) return drawWrite(random, model)
  if (choice < 0.7) return drawOverlap(random, model)
  if (choice < 0.8) return drawSnapshot(random, model)
  if (choice < 0.9) return drawCompact(random, model)
  return drawInstall(random, model)
}

function drawGroup(random: SeededRandom): Pick<HardState, 'group' | 'since'> {
  if (random.chance(0.5)) return {}
  const group = random.pick(['', '0123456789abcdef0123456789abcdef'])
  return random.chance(0.5) ? { group } : { group, since: random.int(0, 2 ** 40) }
}

function drawWrite(random: SeededRandom, model: Model): Operation {
  const last = lastOf(model)
  const committed = model.snapshot?.index ?? 0
  const truncateFrom = random.chance(0.2) && last > committed ? random.int(committed + 1, last) : undefined
  const first = truncateFrom ?? last + 1
  const isSameTerm = model.hardState.term > 0 && random.chance(0.3)
  const term = model.hardState.term + (isSameTerm ? 0 : random.int(1, 3))
  const count = random.int(0, 6)
  const entries = Array.from({ length: count }, (_, i) =>
    command(first + i, term, 'x'.repeat(random.pick([0, 5, 100, 700, 3_000]))),
  )
  const vote = random.chance(0.3) ? undefined : random.pick(['a', 'b'])
  const hardState = isSameTerm ? undefined : { term, vote, ...drawGroup(random) }
  const write: StorageWrite = { truncateFrom, entries, hardState }
  const step: Step = (m) => ({
    ...m,
    hardState: hardState ?? m.hardState,
    entries: [...m.entries.filter(({ index }) => index < first), ...entries],
  })
  return { name: 'write', run: (storage) => storage.write(write), steps: [step] }
}

async function save(storage: RaftStorage, meta: SnapshotMeta, size: number): Promise<void> {
  const sink = await storage.createSnapshot(meta)
  await sink.write(Buffer.alloc(size, 1))
  await sink.commit()
}

const withSnapshot =
  (meta: SnapshotMeta): Step =>
  (model) =>
    (model.snapshot?.index ?? 0) > meta.index ? model : { ...model, snapshot: meta }

function drawSnapshot(random: SeededRandom, model: Model): Operation {
  const from = Math.max(model.snapshot?.index ?? 0, model.compacted - 1, 0) + 1
  const last = model.entries.at(-1)?.index ?? 0
  if (last < from) return drawWrite(random, model)
  const index = random.int(from, last)
  const meta = snapshotMeta(index, model.entries.find((entry) => entry.index === index)?.term ?? 1)
  const size = random.int(0, 3_000)
  return {
    name: 'snapshot',
    run: (storage) => save(storage, meta, size),
    steps: [withSnapshot(meta)],
  }
}

function drawCompact(random: SeededRandom, model: Model): Operation {
  const covered = model.snapshot?.index ?? 0
  const index = random.int(0, covered + 1)
  return {
    name: 'compact',
    run: (storage) => storage.compact(index),
    steps: [(m) => ({ ...m, compacted: Math.max(m.compacted, index) })],
  }
}

function drawInstall(random: SeededRandom, model: Model): Operation {
  const index = lastOf(model) + random.int(-2, 20)
  if (index <= (model.snapshot?.index ?? 0)) return drawWrite(random, model)
  const before = model.hardState
  // The snapshot's term may be older than the leader's, and the leader's term may or may not be new to this server.
  const leaderTerm = before.term + random.int(before.term > 0 ? 0 : 1, 3)
  const meta = snapshotMeta(index, random.int(model.snapshot?.term ?? 1, leaderTerm))
  // If the log already has the snapshot's last entry, Raft would not install the snapshot, so generate a plain write
  // instead.
  if (model.entries.some((entry) => entry.index === index && entry.term === meta.term)) return drawWrite(random, model)
  const hardState = leaderTerm > before.term ? { ...before, term: leaderTerm, vote: undefined } : undefined
  const size = random.int(0, 3_000)
  return {
    name: 'install',
    run: async (storage) => {
      await save(storage, meta, size)
      await storage.resetTo(meta, hardState)
    },
    steps: [
      withSnapshot(meta),
      (m) => ({ ...m, hardState: hardState ?? m.hardState, entries: [], compacted: index + 1 }),
    ],
  }
}

/** Takes a snapshot and compacts, concurrently with a log write or snapshot installation. */
function drawOverlap(random: SeededRandom, model: Model): Operation {
  const taken = drawSnapshot(random, model)
  if (taken.name !== 'snapshot') return taken
  const covered = after(model, taken)
  const compacted = drawCompact(random, covered)
  const other = random.chance(0.5) ? drawWrite(random, covered) : drawInstall(random, covered)
  return {
    name: `${other.name} during a snapshot`,
    run: async (storage) => {
      const takeAndCompact = async () => {
        await taken.run(storage)
        await compacted.run(storage)
      }
      const outcomes = await Promise.allSettled([takeAndCompact(), other.run(storage)])
      for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
    },
    steps: [...taken.steps, ...compacted.steps],
    alongside: other.steps,
  }
}

/** Serializes the model for a child process that continues from it. */
export const modelToJson = (model: Model): string =>
  JSON.stringify({ ...model, entries: plain(model.entries), vote: model.hardState.vote ?? null })

export function modelFromJson(json: string): Model {
  const { vote, ...parsed } = JSON.parse(json)
  const entries = parsed.entries.map((entry: Entry & { data: string }) => ({
    ...entry,
    data: Buffer.from(entry.data, 'latin1'),
  }))
  return { ...parsed, entries, snapshot: parsed.snapshot, hardState: { ...parsed.hardState, vote: vote ?? undefined } }
}
