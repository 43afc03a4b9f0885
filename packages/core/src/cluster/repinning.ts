import {
  type AbortOptions,
  type CidText,
  errorText,
  isClusterError,
  type Logger,
  type PeerId,
  type Pin,
  PinType,
} from '@cluster/interface'
import { pause } from '@cluster/runtime'
import { inPlaceOf } from '../part-needs.ts'
import { allocateNow, freshMetrics } from './allocation.ts'
import { Closest } from './closest.ts'
import { askAll } from './fan-out.ts'
import { Absences, doersOf, expectedPeers, livePeers } from './liveness.ts'
import type { ClusterParts } from './parts.ts'
import { catchUp } from './pin.ts'
import { isPast, now } from './time.ts'

/** So many pins get new peers at the same time. Their writes share a commit. */
const BATCH = 32
/** Milliseconds between two batches of automatic repinning, so that the copying leaves room for the requests of users. */
const BATCH_PAUSE_MS = 1_000
/** After so many milliseconds all pins are looked at again, even if the peers are the same. */
const REPEAT_AFTER_MS = 12 * 60_000

/** The reason why the allocator refuses a leaving peer. */
const LEAVING = 'its pins are given away'

/** Counts pins that no other peer can take. There can be very many, for the same reason, so one line is logged for all. */
class Refusals {
  #pins = 0
  #first: { cid: CidText; why: string } | undefined

  add(cid: CidText, err: unknown): void {
    this.#pins++
    this.#first ??= { cid, why: errorText(err) }
  }

  tell(logger: Logger): void {
    if (this.#pins > 0) logger.error('cannot give pins to other peers', { pins: this.#pins, ...this.#first })
  }
}

/**
 * Gives the pins of a leaving peer to others, and tells after each batch which ones. Pins that no other peer can take
 * stay as they are, which is logged. Any other error ends it. The leaving peer drops a pin only when others hold it.
 */
export async function* vacate(
  parts: ClusterParts,
  leaving: PeerId,
  options: AbortOptions,
): AsyncIterable<{ moved: readonly CidText[]; short: number }> {
  const excluded = new Map([[leaving, LEAVING]])
  const refusals = new Refusals()
  const how = { ...options, drop: true, refusals }
  let moved = 0
  let short = 0
  for await (const batch of batches(parts, excluded, options, (pin) => pin.allocations.includes(leaving))) {
    const results = await Promise.all(batch.map((pin) => reallocate(parts, pin, excluded, how)))
    const done = batch.filter((_, i) => results[i]).map(({ cid }) => cid)
    moved += done.length
    short += batch.length - done.length
    yield { moved: done, short: batch.length - done.length }
  }
  refusals.tell(parts.logger)
  parts.logger.info('gave the pins of a leaving peer to others', { peer: leaving, moved, short })
}

/**
 * How many pins this peer holds, and how many of these would have too few copies without it, with the first of them and
 * the reason. Changes nothing.
 */
export async function needsOfPins(
  parts: ClusterParts,
  leaving: PeerId,
  options: AbortOptions,
): Promise<{ held: number; pins: number; cid: CidText; why: string }> {
  const excluded = new Map([[leaving, LEAVING]])
  const found = { held: 0, pins: 0, cid: '', why: '' }
  const others = (pin: Pin) => pin.allocations.filter((peer) => peer !== leaving)
  for await (const batch of batches(parts, excluded, options, (pin) => pin.allocations.includes(leaving))) {
    found.held += batch.length
    for (const pin of batch) {
      try {
        allocateNow(parts, { ...pin, userAllocations: [] }, others(pin), excluded)
      } catch (err) {
        if (!isClusterError(err, 'NOT_ENOUGH_PEERS')) throw err
        if (found.pins++ === 0) Object.assign(found, { cid: pin.cid, why: errorText(err) })
      }
    }
  }
  return found
}

/**
 * Finds new peers for pins that have too few copies, because peers have left the cluster or have failed. With `cid`
 * only for that pin. The options of the pins stay. The grace period does not apply, since an operator has asked for
 * this.
 */
export async function makeGood(parts: ClusterParts, cid: CidText | undefined, options: AbortOptions): Promise<void> {
  const { state, consensus, settings, logger } = parts
  if (settings.followerMode) return
  const pin = cid === undefined ? undefined : await state.get(cid)
  if (cid !== undefined && pin === undefined) return
  const live = new Set(expectedPeers(parts))
  const silent = consensus.peers().filter((peer) => !live.has(peer))
  const failed = new Map((await unreachable(silent, parts, options)).map((peer) => [peer, 'it does not answer']))
  const holders = new Set(consensus.peers().filter((peer) => !failed.has(peer)))
  const isShort = ({ replicationFactorMin, allocations }: Pin) =>
    allocations.filter((peer) => holders.has(peer)).length < Math.min(replicationFactorMin, allocations.length)
  const refusals = new Refusals()
  const how = { ...options, drop: false, refusals }
  if (pin !== undefined) {
    if (isShort(pin)) await reallocate(parts, pin, failed, how)
  } else {
    for await (const batch of batches(parts, failed, options, isShort))
      await Promise.all(batch.map((each) => reallocate(parts, each, failed, how)))
  }
  refusals.tell(logger)
}

/**
 * Finds new peers for the pins of peers that have failed for longer than the grace period, if too few copies are left.
 * It runs again and again, and may stop anywhere, since the next run goes on with the remaining pins.
 */
export class Repinner {
  readonly #parts: ClusterParts
  readonly #absences = new Absences()
  readonly #closest = new Closest()
  #completed: { of: string; at: number } | undefined

  constructor(parts: ClusterParts) {
    this.#parts = parts
  }

  async run(signal: AbortSignal): Promise<void> {
    const { settings, consensus, clock, logger } = this.#parts
    if (settings.disableRepinning || settings.followerMode) return
    const failed = await unreachable(this.#absences.longerThan(settings.repinGraceMs, this.#parts), this.#parts, {
      signal,
    })
    const of = `${failed.join()} of ${consensus.peers().join()}`
    const repeatAt = (this.#completed?.at ?? 0) + REPEAT_AFTER_MS
    if (this.#completed?.of === of && clock.monotonic() < repeatAt) return
    if (failed.length > 0) logger.warn('giving pins of failed peers to others', { failed })
    const refusals = new Refusals()
    const complete = await this.#pass(failed, refusals, signal)
    refusals.tell(logger)
    this.#completed = complete ? { of, at: clock.monotonic() } : undefined
  }

  /** Gives false if something is left to do. */
  async #pass(failed: readonly PeerId[], refusals: Refusals, signal: AbortSignal): Promise<boolean> {
    const { self, consensus, clock } = this.#parts
    const excluded = new Map(failed.map((peer) => [peer, 'it has not been heard of for too long']))
    const gone = new Set(failed)
    const look = () => ({
      members: new Set(consensus.peers()),
      doers: doersOf('repinning', livePeers(this.#parts), this.#parts).filter((peer) => !gone.has(peer)),
    })
    // Looked up once for each batch, and not for each of a million pins.
    let { members, doers } = look()
    let complete = true
    const isOurs = (pin: Pin) => {
      if (pin.replicationFactorMin < 0 || isPast(pin.expireAt, clock)) return false
      const left = pin.allocations.filter((peer) => members.has(peer) && !gone.has(peer))
      if (left.length >= Math.min(pin.replicationFactorMin, pin.allocations.length)) return false
      return this.#closest.isClosest(self, pin.cid, doers)
    }
    for await (const batch of batches(this.#parts, excluded, { signal }, isOurs)) {
      const stillFailed = new Set(this.#absences.longerThan(this.#parts.settings.repinGraceMs, this.#parts))
      if (!failed.every((peer) => stillFailed.has(peer))) return false
      const how = { signal, drop: false, refusals }
      const results = await Promise.all(batch.map((pin) => reallocate(this.#parts, pin, excluded, how)))
      complete &&= results.every(Boolean)
      await pause(clock, BATCH_PAUSE_MS, signal)
      ;({ members, doers } = look())
    }
    return complete
  }
}

/** The silent peers that do not answer a call either. Metrics can get lost, and the fault may be with this peer. */
async function unreachable(
  silent: readonly PeerId[],
  { remote, clock }: ClusterParts,
  options: AbortOptions,
): Promise<readonly PeerId[]> {
  const answering = new Set<PeerId>()
  for await (const answer of askAll(silent, (peer, to) => remote.id(peer, to), { clock, ...options }))
    if ('value' in answer) answering.add(answer.peer)
  options.signal?.throwIfAborted()
  return silent.filter((peer) => !answering.has(peer))
}

/** Gives a pin to other peers. Gives false if it still has fewer than its minimum. */
async function reallocate(
  parts: ClusterParts,
  { cid }: Pin,
  excluded: ReadonlyMap<PeerId, string>,
  { signal, drop, refusals }: AbortOptions & { drop: boolean; refusals: Refusals },
): Promise<boolean> {
  const { state, consensus, inFlight, clock } = parts
  let isDone = true
  // The whole pin is written. So it has to be the newest one: otherwise changes of users would be undone.
  const decide = async (options: AbortOptions): Promise<Pin | undefined> => {
    isDone = true
    await catchUp(parts, options)
    const pin = await state.get(cid)
    if (pin === undefined || pin.type === PinType.meta || isPast(pin.expireAt, clock)) return undefined
    const remaining = pin.allocations.filter((peer) => !excluded.has(peer))
    const current = drop ? remaining : pin.allocations
    // If a peer is removed on purpose, as many copies as before have to be left, and not only the minimum.
    const replicationFactorMin = drop
      ? Math.max(pin.replicationFactorMin, Math.min(pin.allocations.length, pin.replicationFactorMax))
      : pin.replicationFactorMin
    const wanted = { ...pin, userAllocations: [], replicationFactorMin }
    const allocations = asManyAsPossible(parts, wanted, current, excluded)
    if (sameMembers(allocations, pin.allocations) || allocations.length === 0) return undefined
    inFlight.add(allocations.filter((peer) => !pin.allocations.includes(peer)))
    isDone = present(parts, allocations, excluded).length >= pin.replicationFactorMin
    return inPlaceOf(pin, { ...pin, allocations, timestamp: now(clock) })
  }
  try {
    // Not through `pinCid`, which would do the update of `pinUpdate` again.
    await consensus.logPin(decide, signal ? { signal } : {})
    return isDone
  } catch (err) {
    // Any other error, such as a lost leader, ends the whole run. Otherwise each of a million pins would wait for it.
    if (!isClusterError(err, 'NOT_ENOUGH_PEERS') && !isClusterError(err, 'PIN_INVALID')) throw err
    refusals.add(cid, err)
    return false
  }
}

/**
 * Chooses peers for a pin that has lost some. If there are too few for its minimum, the pin gets all available peers:
 * two copies are safer than one. The other places stay with its former peers, first with the living ones: a peer with a
 * full disk publishes no free space, but still has its copy.
 */
function asManyAsPossible(
  parts: ClusterParts,
  pin: Pin,
  current: readonly PeerId[],
  excluded: ReadonlyMap<PeerId, string>,
): readonly PeerId[] {
  try {
    return allocateNow(parts, pin, current, excluded)
  } catch (err) {
    if (!isClusterError(err, 'NOT_ENOUGH_PEERS') || err.data.available === 0) throw err
    const { needed, available } = err.data
    const replicationFactorMin = pin.replicationFactorMin - needed + available
    const chosen = allocateNow(parts, { ...pin, replicationFactorMin }, current, excluded)
    const former = pin.allocations.filter((peer) => !chosen.includes(peer))
    return [...new Set([...chosen, ...present(parts, former, excluded), ...former])].slice(0, pin.replicationFactorMax)
  }
}

const present = (
  { consensus }: ClusterParts,
  peers: readonly PeerId[],
  excluded: ReadonlyMap<PeerId, string>,
): readonly PeerId[] => {
  const members = new Set(consensus.peers())
  return peers.filter((peer) => members.has(peer) && !excluded.has(peer))
}

const sameMembers = (a: readonly PeerId[], b: readonly PeerId[]): boolean =>
  a.length === b.length && a.every((peer) => b.includes(peer))

/**
 * The pins that need new peers, in batches. Before the first batch, peers without metrics are asked for them once. A
 * peer with a full disk publishes none, and otherwise each pin would wait for it.
 */
async function* batches(
  parts: ClusterParts,
  excluded: ReadonlyMap<PeerId, string>,
  options: AbortOptions,
  includes: (pin: Pin) => boolean,
): AsyncIterable<readonly Pin[]> {
  let isFirst = true
  for await (const batch of pinsInBatches(parts, options, includes)) {
    if (isFirst) await freshMetrics(parts, options, excluded)
    isFirst = false
    yield batch
  }
}

async function* pinsInBatches(
  { state }: ClusterParts,
  { signal }: AbortOptions,
  includes: (pin: Pin) => boolean,
): AsyncIterable<readonly Pin[]> {
  let batch: Pin[] = []
  for await (const chunk of state.list(signal ? { signal } : {})) {
    for (const pin of chunk) {
      if (!includes(pin)) continue
      batch.push(pin)
      if (batch.length < BATCH) continue
      yield batch
      batch = []
    }
  }
  if (batch.length > 0) yield batch
}
