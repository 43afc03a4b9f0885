import { targetOf } from '@cluster/accounts'
import {
  type AbortOptions,
  badRequest,
  type ChangeOptions,
  type DefaultReplication,
  FACTORS_SYNTAX,
  type Factors,
  formatFactors,
  type OwnReplication,
  type PeerId,
  type PeerReplication,
  type Pin,
  parseFactors,
  type ReplicationPlan,
  type RestoredPin,
} from '@cluster/interface'
import { type Administrator, assertWritable } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import { type RemotePeers, replicationOn } from '@cluster/peer-kit/rpc'
import { CidSet } from '@cluster/pinset'
import { type RecordDeps, writeRecord } from '@cluster/publishing'
import type { Capacity } from '@cluster/replica'
import { callAll } from '@cluster/runtime'
import { formatBytes } from '@cluster/runtime/text'
import type { Placement } from '../../placement/index.ts'
import type { StatusService } from '../../status/index.ts'
import { applyBulkChange } from '../bulk/apply.ts'
import type { Plan } from '../bulk/plan.ts'
import type { BulkDeps } from '../deps.ts'
import { type Change, followers } from './followers.ts'
import { Footprint, type PeerRoom } from './footprint.ts'
import { areSame, entryOf, type FormerDefault, type ReplicationSetting, SETTING, unsetEntryOf } from './setting.ts'

export interface DefaultsDeps {
  readonly bulk: BulkDeps
  readonly records: RecordDeps
  readonly administrator: Administrator
  readonly setting: ReplicationSetting
  readonly status: Pick<StatusService, 'overview'>
  readonly placement: Pick<Placement, 'availablePeers' | 'rooms' | 'sizer' | 'spreadSurplus'>
  readonly capacity: Pick<Capacity, 'isFull' | 'members'>
  readonly ipfs: Pick<IpfsPort, 'repoStat'>
  readonly remote: Pick<RemotePeers, 'releaseOf' | 'replication' | 'repoStat'>
}

type Scope = { readonly includesExisting?: boolean; readonly raises?: boolean } & AbortOptions

const PEER_TIMEOUT_MS = 2_000
/** Kubo takes seconds to measure a large repository. */
const MEASURE_TIMEOUT_MS = 10_000

/** Shows, plans and changes the default replication of the cluster. */
export class ReplicationDefaults {
  readonly #deps: DefaultsDeps

  constructor(deps: DefaultsDeps) {
    this.#deps = deps
  }

  async replicationHere(): Promise<OwnReplication> {
    return this.#deps.setting.own
  }

  async replication(options: AbortOptions = {}): Promise<DefaultReplication> {
    const { bulk, setting, remote } = this.#deps
    const { self, peerSet, policy, peerNames, clock } = bulk
    const members = new Set([self, ...peerSet.storagePeers(), ...(policy.sync.offlinePeers?.() ?? [])])
    const ask = (peer: PeerId, to: AbortOptions) =>
      peer === self ? this.replicationHere() : replicationOn(remote, peer, to)
    const peers: PeerReplication[] = []
    for await (const reply of callAll([...members], ask, { ...options, clock, limitMs: PEER_TIMEOUT_MS })) {
      const named = { peer: reply.peer, peername: peerNames.nameOf(reply.peer) ?? '' }
      const own = 'value' in reply ? reply.value : 'unknown'
      if (typeof own === 'string') peers.push({ ...named, source: own })
      else {
        const { factors, configured, isSet } = own
        peers.push({ ...named, source: isSet ? 'cluster' : 'config', factors, configured })
      }
    }
    const { factors, isSet } = setting.own
    return {
      factors,
      isSet,
      peers: peers.sort((a, b) => a.peername.localeCompare(b.peername, 'en', { numeric: true })),
    }
  }

  async replicationPlan(factors: Factors, { raises = false, signal, ...scope }: Scope = {}): Promise<ReplicationPlan> {
    const includesExisting = raises || scope.includesExisting
    const options = signal ? { signal } : {}
    const change = await this.#changeTo(factors, raises, options)
    const [current, rooms] = await Promise.all([this.replication(options), this.#rooms(options)])
    const { pins, others, below, estimate } = await this.#measure(change, rooms, options)
    const { neededBytes = 0, availableBytes = 0 } = estimate ?? {}
    const sizes = estimate && { bytes: estimate.bytes, plannedBytes: estimate.plannedBytes }
    const free = rooms.flatMap(({ roomBytes }) => roomBytes ?? [])
    const lackOfSpace =
      includesExisting && neededBytes > availableBytes
        ? `the existing pins need ${formatBytes(neededBytes)} more, but the peers that lack them have room for ${formatBytes(availableBytes)}. Add space or a peer, or change only the default for new pins`
        : undefined
    const refusal = this.#lackOfPeers(factors) ?? lackOfSpace
    return {
      current,
      factors,
      existing: { from: change.from.map((former) => former.factors), pins, others, ...sizes },
      belowMinimum: includesExisting ? below.after : below.before,
      ...(free.length > 0 && { freeBytes: Math.round(free.reduce((sum, bytes) => sum + bytes)) }),
      ...(refusal !== undefined && { refusal }),
    }
  }

  /** The default changes first, so that no pin with the former factors is added behind the edit. */
  async *replicationSet(
    factors: Factors,
    {
      includesExisting: isAsked = false,
      raises = false,
      isDryRun = false,
      ...options
    }: { readonly isDryRun?: boolean } & Scope & ChangeOptions = {},
  ): AsyncIterable<readonly RestoredPin[]> {
    const { bulk, records, administrator, setting, placement } = this.#deps
    const reads = options.signal ? { signal: options.signal } : {}
    const includesExisting = isAsked || raises
    assertWritable(bulk)
    const change = await this.#changeTo(factors, raises, reads)
    const refusal = includesExisting
      ? (await this.replicationPlan(factors, { includesExisting, raises, ...reads })).refusal
      : this.#lackOfPeers(factors)
    if (refusal !== undefined) throw badRequest(`cannot set the replication to ${formatFactors(factors)}: ${refusal}`)
    const { factors: former, isSet } = setting.own
    const removed = isSet ? undefined : setting.stored?.removed
    if (!isDryRun && !(isSet && areSame(former, factors)))
      await writeRecord(records, SETTING, () => entryOf(factors, former, removed), options)
    if (!includesExisting) return
    const plan = async (all: Plan) => {
      for await (const { steps } of followers(bulk, administrator, change, reads)) await all.add(steps)
    }
    for await (const results of applyBulkChange(
      bulk,
      administrator,
      { command: 'edit', plan },
      { ...options, isDryRun },
    )) {
      yield results
      const changed = results.filter(({ change, error }) => change === 'change' && error === '')
      if (!isDryRun) await placement.spreadSurplus(changed, reads)
    }
  }

  async replicationUnset(options: ChangeOptions = {}): Promise<void> {
    await this.#deps.bulk.policy.catchUp(options)
    await writeRecord(this.#deps.records, SETTING, unsetEntryOf, options)
  }

  /** If the cluster has these factors already, the change that brought them is meant, so that it can be completed. */
  async #changeTo(to: Factors, raises: boolean, options: AbortOptions): Promise<Change> {
    const { bulk, setting } = this.#deps
    const text = formatFactors(to)
    if (parseFactors(text) === undefined) throw badRequest(`the replication must be ${FACTORS_SYNTAX}, not ${text}`)
    await bulk.policy.catchUp(options)
    const { own, stored } = setting
    const formers: (FormerDefault | undefined)[] = areSame(own.factors, to)
      ? [stored?.replaced, stored?.removed]
      : [{ factors: own.factors }, own.isSet ? undefined : stored?.removed]
    const known = formers.filter((former) => former !== undefined)
    const from = known.filter(({ factors }, i) => known.findIndex((first) => areSame(first.factors, factors)) === i)
    return { from: from.filter(({ factors }) => !areSame(factors, to)), to, raises }
  }

  #lackOfPeers({ min }: Factors): string | undefined {
    const { length } = this.#deps.placement.availablePeers()
    if (min <= length) return undefined
    const range = length === 0 ? '' : `, or allow fewer replicas with the range ${length}-${min}`
    return `each pin would need ${min} peers, but only ${length} can take pins. Start or add peers${range}`
  }

  /** Measures anew, because what the peers have reported lacks the latest uploads. */
  async #rooms(options: AbortOptions): Promise<readonly PeerRoom[]> {
    const { bulk, status, placement, capacity, ipfs, remote } = this.#deps
    const { self, clock } = bulk
    const { peers } = await status.overview(options)
    const up = peers.filter(({ error, ipfsError }) => error === '' && ipfsError === '').map(({ peer }) => peer)
    const stat = (peer: PeerId, to: AbortOptions) => (peer === self ? ipfs.repoStat(to) : remote.repoStat(peer, to))
    const used = new Map<PeerId, number>()
    for await (const reply of callAll(up, stat, { ...options, clock, limitMs: MEASURE_TIMEOUT_MS }))
      if ('value' in reply) used.set(reply.peer, Number(reply.value.repoSize))
    const [reported, unreserved] = [capacity.members.rooms(), placement.rooms()]
    return peers.map(({ peer, usedBytes: usedBefore }) => {
      const usedBytes = used.get(peer)
      const growth = usedBytes === undefined || usedBefore === undefined ? 0 : usedBytes - Number(usedBefore)
      const room = capacity.isFull(peer) ? 0 : reported.get(peer)
      // The reserved bytes may be those that have arrived since, so only the larger of the two is subtracted.
      const roomBytes = room && Math.max(0, Math.min(room - growth, unreserved.get(peer) ?? room))
      return { peer, usedBytes, roomBytes }
    })
  }

  /** There is no estimate if the size of no pin is known. */
  async #measure(change: Change, rooms: readonly PeerRoom[], options: AbortOptions) {
    const { bulk, administrator, placement } = this.#deps
    const [footprint, sizer, seen] = [new Footprint(rooms), placement.sizer(), new CidSet()]
    const counts = { pins: 0, others: 0, below: { before: 0, after: 0 } }
    let hasSizes = false
    for await (const { steps, others, below } of followers(bulk, administrator, change, options)) {
      counts.pins += steps.length
      counts.others += others
      counts.below.before += below.before
      counts.below.after += below.after
      const stored: (readonly [Pin, Factors])[] = []
      for (const { pin: claim, edit: { replicationFactorMin: min = 0, replicationFactorMax: max = 0 } = {} } of steps) {
        const { cid } = targetOf({ ...claim, isWrapped: claim.request?.isWrapped })
        const pin = seen.has(cid) ? undefined : await bulk.state.get(cid)
        seen.add(cid)
        if (pin !== undefined) stored.push([pin, { min, max }])
      }
      const sizes = await sizer.sizesOf(
        stored.map(([pin]) => pin),
        options,
      )
      hasSizes ||= sizes.some((size) => size !== undefined)
      for (const [i, [pin, factors]] of stored.entries()) footprint.add(pin, sizes[i] ?? sizer.mean, factors)
    }
    return { ...counts, estimate: hasSizes ? footprint.estimate() : undefined }
  }
}
