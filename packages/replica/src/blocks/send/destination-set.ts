import { randomUUID } from 'node:crypto'
import { ClusterError, errorText, isClusterError, isOneOf, type PeerId } from '@cluster/interface'
import type { BeginUpload } from '@cluster/peer-kit/rpc'
import type { SendDeps } from './deps.ts'
import { Destination } from './destination.ts'

/** Failed destinations are replaced at most this often, since the cause may be the upload itself. */
const ROUNDS_MAX = 3
const OUTAGES = ['PEER_UNREACHABLE', 'RPC_LOST', 'STOPPED', 'IPFS_UNREACHABLE'] as const
const RETRY_NOTE = '. Run the command again, which sends the upload to a peer that is up'

export interface Vacancies {
  /** The number of destinations to replace. */
  readonly count: number
  /** The peers that were chosen for the pin so far, including those that have failed. */
  readonly chosen: readonly PeerId[]
  /** Those of them that have not failed. */
  readonly receivers: readonly PeerId[]
}

/** What has become of the peers that were chosen for an upload. */
export interface Receipt {
  /** Those that have stored all blocks. */
  readonly receivers: readonly PeerId[]
  /** The error of each of the others. */
  readonly failures: ReadonlyMap<PeerId, unknown>
}

export interface DestinationTerms {
  /** Set if the client sends only blocks that no peer has. All attempts at one such upload have the same `key`. */
  readonly incremental?: { readonly key: string } | undefined
  /** Makes the destinations read all their copies of the blocks. */
  readonly verifies?: boolean | undefined
  /** The most that the DAGs may contain. */
  readonly bytesMax: number
  /** Peers that take the place of the destinations if more of them last. Until that is known, both get the blocks. */
  readonly fallback?: readonly PeerId[] | undefined
  /** Chooses the peers that take the place of failed destinations. Without it, none is replaced. */
  readonly replace?: ((vacancies: Vacancies) => Promise<readonly PeerId[]>) | undefined
  /** Added to the error if the upload does not fit. */
  readonly fullNote?: string
}

export const isAlive = ({ failure }: Destination): boolean => failure === undefined

/** Which peers take part in an upload, and which of them get its pin. */
export class DestinationSet {
  /** Includes those that have failed, and the fallback. */
  readonly all: Destination[] = []
  readonly #deps: SendDeps
  readonly #terms: DestinationTerms
  #chosen: readonly PeerId[]
  #hasFallenBack = false
  /** The peers that each round of replacements has added. */
  readonly #rounds: (readonly PeerId[])[] = []
  /** The number of failures that `replace` has seen. */
  #failures = 0
  #isAborted = false

  constructor(deps: SendDeps, peers: readonly PeerId[], terms: DestinationTerms) {
    this.#deps = deps
    this.#terms = terms
    this.#chosen = peers
    const lease = this.#newLease()
    for (const peer of new Set([...peers, ...(terms.fallback ?? [])])) this.all.push(new Destination(deps, peer, lease))
  }

  /** The peers that were chosen for the pin so far, including those that have failed. */
  get chosen(): readonly PeerId[] {
    return this.#chosen
  }

  /** The chosen peers that have not failed. */
  get receivers(): readonly PeerId[] {
    return this.#chosen.filter((peer) => this.alive([peer]).length > 0)
  }

  get receipt(): Receipt {
    const { receivers } = this
    const failed = this.all.filter(({ peer }) => this.#chosen.includes(peer) && !receivers.includes(peer))
    return { receivers, failures: new Map(failed.map(({ peer, failure }) => [peer, failure])) }
  }

  /** Final after `choose`. */
  get hasFallenBack(): boolean {
    return this.#hasFallenBack
  }

  get areAllLost(): boolean {
    return !this.all.some(isAlive)
  }

  /** Whether a chosen peer has failed since the last call of `replace`. */
  get hasNewFailure(): boolean {
    return this.#chosen.length - this.receivers.length > this.#failures
  }

  alive(peers: readonly PeerId[] = this.#chosen): readonly Destination[] {
    return this.all.filter((destination) => isAlive(destination) && peers.includes(destination.peer))
  }

  /** The destinations that `choose` would keep. */
  best(): readonly Destination[] {
    return this.alive(this.#bestPeers())
  }

  /** Drops the peers that will not get the pin. They may lack what was left out, so they must not count as receivers. */
  choose(): void {
    this.#chosen = this.#bestPeers()
    this.#hasFallenBack ||= this.#chosen === this.#terms.fallback
    for (const destination of this.all)
      if (!this.#chosen.includes(destination.peer)) destination.drop(new Error(`${destination.peer} only stood by`))
  }

  /** Adds a destination for each that has failed, as far as there are peers. They have no blocks yet. Never rejects. */
  async replace(): Promise<readonly Destination[]> {
    const { chosen, receivers } = this
    this.#failures = chosen.length - receivers.length
    const count = this.#failures - this.#rounds.flat().length
    if (count === 0 || this.#rounds.length === ROUNDS_MAX || this.#isAborted) return []
    const peers = (await this.#terms.replace?.({ count, chosen, receivers }).catch(() => [])) ?? []
    if (peers.length === 0 || this.#isAborted) return []
    this.#rounds.push(peers)
    this.#chosen = [...chosen, ...peers]
    // A peer that has stood by may still have the first lease.
    const added = peers.map((peer) => new Destination(this.#deps, peer, this.#newLease()))
    this.all.push(...added)
    return added
  }

  drop(peer: PeerId, why: unknown): void {
    for (const destination of this.alive([peer])) destination.drop(why)
  }

  /** Drops all destinations, for good. */
  dropAll(why: unknown): void {
    this.#isAborted = true
    for (const destination of this.all) destination.drop(why)
  }

  /** Drops the peers that may not get any more blocks. A crdt peer that is absent may still return in time. */
  dropRemoved(): void {
    for (const { peer } of this.all) if (this.#deps.policy.membershipOf(peer) === 'non-member') this.#dropFormer(peer)
  }

  /** Drops the peers whose copies do not count. */
  dropFormerMembers(): void {
    const members = this.#deps.peerSet.storagePeers()
    for (const { peer } of this.all) if (!members.includes(peer)) this.#dropFormer(peer)
  }

  /** Throws the reasons of all destinations if none is left. */
  assertAlive(): void {
    if (!this.areAllLost) return
    const failures = this.all.map(({ failure }) => failure)
    const reasons = new Set(failures.map((failure) => errorText(failure)))
    const isFull = failures.some((failure) => isClusterError(failure, 'PEER_FULL'))
    const canRetry = this.#terms.replace !== undefined && failures.every((failure) => isOneOf(failure, OUTAGES))
    const note = isFull ? (this.#terms.fullNote ?? '') : canRetry ? RETRY_NOTE : ''
    throw new ClusterError(
      isFull ? 'PEER_FULL' : 'IPFS_FAILED',
      { why: `failed to put block on all destinations: ${[...reasons].join('; ')}${note}` },
      { cause: new AggregateError(failures) },
    )
  }

  #dropFormer(peer: PeerId): void {
    this.drop(peer, new Error(`${peer} has left the cluster`))
  }

  #bestPeers(): readonly PeerId[] {
    const { fallback } = this.#terms
    if (fallback === undefined || this.#rounds.length > 0) return this.#chosen
    const gain = this.alive(fallback).length - this.alive().length
    // With as many left, the shorter list has fewer peers that have failed.
    return gain > 0 || (gain === 0 && fallback.length < this.#chosen.length) ? fallback : this.#chosen
  }

  #newLease(): BeginUpload {
    const { incremental, bytesMax, verifies } = this.#terms
    return { upload: randomUUID(), key: incremental?.key ?? '', bytesMax, verifies }
  }
}
