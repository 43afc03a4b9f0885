import { deserialize, serialize } from 'node:v8'
import { type AbortOptions, ClusterError, errorText, kindOf, type Pin, PinType } from '@cluster/interface'
import type { Step } from '@cluster/peer-kit'
import { isPart, LevelBatch } from '@cluster/pinset'
import type { HistoryStores, TemporaryStore } from '@cluster/replica'

/**
 * The phases of a plan, in execution order. The root of sharded content is pinned after its `parts` (shards and cluster
 * DAG nodes), so the root never exists without them. Removing sharded content is slow, so each root is reported on its
 * own. Sites follow their versions, because a restore adds no version to a site.
 */
export const PHASES = [
  'accounts',
  'tokens',
  'parts',
  'pins',
  'requests',
  'sites',
  'kept',
  'removals',
  'sharded removals',
] as const
export type Phase = (typeof PHASES)[number]

/**
 * The number of steps that are committed together. A peer plans, encodes or applies a batch without yielding, which
 * delays raft's heartbeats. Larger batches would gain little, since the costs per pin already dominate.
 */
export const BATCH_MAX = 250
/** A batch also ends at this `weightOf`. Even with three bytes per character, a provider can then commit it at once. */
export const BATCH_WEIGHT_MAX = 1 << 20

/** The number of characters in those parts of a pin that can be large. */
export function weightOf({ name, metadata, origins }: Pin): number {
  let weight = name.length
  for (const key in metadata) weight += key.length + (metadata[key]?.length ?? 0)
  for (const origin of origins) weight += origin.length
  return weight
}

export function* chunksOf<T>(items: Iterable<T>): Generator<readonly T[]> {
  const chunk: T[] = []
  for (const item of items) if (chunk.push(item) === BATCH_MAX) yield chunk.splice(0)
  yield chunk
}

/** What a bulk request may spool even below the reserve, so that thousands of unpins still get through. */
const SPOOL_ALLOWANCE = 1_000_000

/** Returns a function for one bulk request to call before each write to its temporary store. */
export function spoolGuard(assertRoom: () => void): (bytes: number) => void {
  let spooled = 0
  return (bytes) => {
    spooled += bytes
    if (spooled > SPOOL_ALLOWANCE) assertRoom()
  }
}

function phaseOf({ change, pin, record }: Step): Phase {
  if (change === 'keep') return 'kept'
  if (change === 'remove') return pin.type === PinType.meta ? 'sharded removals' : 'removals'
  if (record !== undefined) return record.phase
  if (pin.request !== undefined) return 'requests'
  if (kindOf(pin) === 'site') return 'sites'
  return isPart(pin) ? 'parts' : 'pins'
}

const prefixOf = (phase: Phase): number => PHASES.indexOf(phase)

function keyOf(step: Step): Uint8Array {
  const { cid, name, request } = step.pin
  // An account or a token has no CID.
  const identity = request === undefined ? cid || name : (request.order ?? `${request.account} ${request.id}`)
  return Buffer.from(`${prefixOf(phaseOf(step))}${identity}`, 'latin1')
}

/**
 * The steps of a bulk change, kept on disk because there may be millions. Within a phase, the last step added for a claim
 * wins.
 */
export class Plan implements AsyncDisposable {
  readonly #store: TemporaryStore
  readonly #beforeWrite: (bytes: number) => void

  private constructor(store: TemporaryStore, beforeWrite: (bytes: number) => void) {
    this.#store = store
    this.#beforeWrite = beforeWrite
  }

  static async create(stores: Pick<HistoryStores, 'temporary'>, beforeWrite: (bytes: number) => void): Promise<Plan> {
    return new Plan(await stores.temporary(), beforeWrite)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#store[Symbol.asyncDispose]()
  }

  /** Throws DISK_FAILED, and what `beforeWrite` throws. */
  async add(steps: readonly Step[]): Promise<void> {
    const rows = steps.map((step) => [keyOf(step), serialize(step)] as const)
    this.#beforeWrite(rows.reduce((sum, [, value]) => sum + value.length, 0))
    try {
      const batch = new LevelBatch(this.#store.level)
      for (const [key, value] of rows) batch.put(key, value)
      await batch.write()
    } catch (err) {
      throw new ClusterError('DISK_FAILED', { file: 'the plan of a bulk change', why: errorText(err) }, { cause: err })
    }
  }

  async count(phase: Phase): Promise<number> {
    await using keys = this.#store.level.keys(rangeOf(phase))
    let count = 0
    for (let chunk = await keys.nextv(1_000); chunk.length > 0; chunk = await keys.nextv(1_000)) count += chunk.length
    return count
  }

  /** Yields the steps of a phase in chunks. The steps of one chunk may run concurrently. */
  async *steps(phase: Phase, { signal }: AbortOptions): AsyncGenerator<readonly Step[]> {
    const range = { ...rangeOf(phase), highWaterMarkBytes: 1 << 20 }
    await using values = this.#store.level.values(range)
    const size = phase === 'sharded removals' ? 1 : BATCH_MAX
    for (let chunk = await values.nextv(size); chunk.length > 0; chunk = await values.nextv(size)) {
      signal?.throwIfAborted()
      yield chunk.map((value): Step => deserialize(value))
    }
  }
}

const rangeOf = (phase: Phase) => ({ gt: Buffer.from(`${prefixOf(phase)}`), lt: Buffer.from(`${prefixOf(phase) + 1}`) })
