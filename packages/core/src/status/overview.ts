import {
  type AbortOptions,
  type Alert,
  type Clock,
  type ClusterOverview,
  errorText,
  type IpfsConnector,
  isClusterError,
  type Monitor,
  type PeerId,
  type PeerOverview,
  type PeerSet,
  type PeerState,
  type PeerWork,
  type ScrubStatus,
  type StateReader,
} from '@cluster/interface'
import { callAll, within } from '@cluster/runtime'
import type { Capacity } from '../capacity/capacity.ts'
import { defaultReserve, measureSpace, min, type Space } from '../capacity/space.ts'
import { usableBytesOf } from '../capacity/usable.ts'
import { Cached } from '../common/cached.ts'
import type { AdminStates, HostInfo } from '../peers/index.ts'
import { type OwnIdentity, type PeerNames, peerStateOf } from '../peers/index.ts'
import { OVERVIEW_ALERTS_MAX } from '../rpc/peer-overview.ts'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import type { ClusterSettings } from '../settings/cluster.ts'
import type { ControlledTracker } from '../tracker/controlled-tracker.ts'

export interface OverviewDeps {
  readonly self: PeerId
  readonly version: string
  readonly settings: Pick<ClusterSettings, 'replicationFactorMin' | 'replicationFactorMax'>
  readonly identity: OwnIdentity
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly state: Pick<StateReader, 'count'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly adminStates: Pick<AdminStates, 'has' | 'list'>
  readonly tracker: Pick<ControlledTracker, 'work'>
  readonly remote: Pick<RemotePeers, 'overview' | 'id'>
  readonly ipfs: IpfsConnector
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'> & { absent(): readonly PeerId[] }
  readonly capacity: Pick<Capacity, 'own' | 'isFull' | 'members'>
  readonly host: Pick<HostInfo, 'dashboards'>
  readonly scrubber: { readonly status: ScrubStatus | undefined; readonly alerts: readonly Alert[] }
  readonly clock: Clock
}

/** Per-peer timeout. An overview must be fast even if a peer hangs. */
const OVERVIEW_TIMEOUT_MS = 1_500
/** Timeout for a peer's IPFS node. */
const IPFS_TIMEOUT_MS = 1_000
/** Cache TTL for disk usage: measuring a large repository can take seconds of disk I/O. */
const SPACE_TTL_MS = 60_000
const WORK_TTL_MS = 1_000

/** Summarizes the state of the cluster without reading individual pins. */
export class Overview {
  readonly #deps: OverviewDeps
  readonly #work: Cached<PeerWork>
  readonly #space: Cached<Space>
  readonly #alerts: () => readonly Alert[]

  constructor(deps: OverviewDeps, alerts: () => readonly Alert[]) {
    const { tracker, ipfs, clock } = deps
    this.#deps = deps
    this.#alerts = alerts
    this.#work = new Cached(clock, WORK_TTL_MS, () => tracker.work())
    this.#space = new Cached(clock, SPACE_TTL_MS, () => measureSpace({ ipfs }, undefined, {}))
  }

  /** The overview of this peer. */
  async here(status: PeerOverview['status'], options: AbortOptions = {}): Promise<PeerOverview> {
    const { self, version, identity, clock, capacity, host, scrubber } = this.#deps
    const withTimeout = <T>(call: () => Promise<T>) => within(clock, IPFS_TIMEOUT_MS, options, call)
    const [ipfsError, measured, work] = await Promise.all([
      withTimeout(() => identity.ipfsIdentity()).then(({ error }) => error, errorText),
      // Prefer the disk informer's measurement, which accounts for free disk space and decides whether the peer is
      // full. That measurement does not exist if the informer's metric is `reposize`.
      capacity.own.space ?? withTimeout(() => this.#space.get()).catch(() => undefined),
      this.#work.get(),
    ])
    options.signal?.throwIfAborted()
    // If IPFS is unreachable, omit the disk usage; `ipfsError` has the reason.
    const space = ipfsError === '' ? measured : undefined
    const scrub = scrubber.status
    return {
      peer: self,
      peername: identity.current.peername,
      version,
      error: '',
      status,
      ipfsError,
      work,
      usedBytes: space?.used,
      freeBytes: space && (space.free > 0n ? space.free : 0n),
      dashboards: host.dashboards?.() ?? [],
      ...(scrub && { scrub }),
      alerts: this.#alerts()
        .slice(0, OVERVIEW_ALERTS_MAX)
        .map(({ name, peer, value }) => ({ name, peer, value })),
    }
  }

  async all(status: PeerOverview['status'], options: AbortOptions = {}): Promise<ClusterOverview> {
    const { self, peerSet, remote, clock, state } = this.#deps
    const callOther = async (peer: PeerId, to: AbortOptions): Promise<PeerOverview> => {
      try {
        return { ...(await remote.overview(peer, to)), peer, error: '' }
      } catch (err) {
        return this.#identityOnly(peer, err, to)
      }
    }
    const call = (peer: PeerId, to: AbortOptions) => (peer === self ? this.here(status, to) : callOther(peer, to))
    const found = new Map<PeerId, PeerOverview>()
    const members = [...peerSet.storagePeers()].sort()
    for await (const reply of callAll(members, call, { clock, limitMs: OVERVIEW_TIMEOUT_MS, ...options }))
      found.set(reply.peer, 'value' in reply ? reply.value : this.#unreachable(reply.peer, errorText(reply.error)))
    const { adminStates } = this.#deps
    const inMaintenance = adminStates.list().flatMap(({ peer, maintenanceUntil }) => (maintenanceUntil ? [peer] : []))
    const absent = [...this.#absent(), ...inMaintenance]
    const peers = [...new Set([...members, ...absent])].map((peer) => ({
      ...(found.get(peer) ?? this.#unreachable(peer, 'it did not respond to this peer')),
      state: peerStateOf(this.#deps, peer),
    }))
    const usableBytes = this.#usableBytes(peers)
    return {
      pins: state.count,
      ...(status?.replicas && { replicas: status.replicas }),
      scarcePins: status?.scarcePins ?? 0,
      ...(usableBytes !== undefined && { usableBytes }),
      peers: peers.sort((a, b) => a.peername.localeCompare(b.peername, 'en', { numeric: true })),
    }
  }

  /** The peers whose ping has expired. Empty until this peer exchanges pings, which it does once it has been ready. */
  unreachablePeers(): readonly PeerId[] {
    const { self, peerSet, monitor } = this.#deps
    const alive = new Set(monitor.latest('ping').map(({ peer }) => peer))
    return alive.has(self) ? [...peerSet.storagePeers(), ...this.#absent()].filter((peer) => !alive.has(peer)) : []
  }

  #usableBytes(peers: readonly (PeerOverview & { state: PeerState })[]): bigint | undefined {
    const { monitor, capacity, settings } = this.#deps
    const spaces = peers.map(({ peer, state, error, ipfsError, usedBytes, freeBytes }) => {
      // A Go peer reports its free space only as a metric, and an unreachable peer has left its last one.
      const free = freeBytes ?? monitor.latestOf('freespace', peer)?.weight
      const byDefault = usedBytes === undefined ? 0n : defaultReserve(usedBytes + (free ?? 0n))
      const reserve = BigInt(Math.ceil(capacity.members.reserveOf(peer) ?? Number(byDefault)))
      return {
        state,
        isReachable: error === '' && ipfsError === '',
        isFull: capacity.isFull(peer),
        freeBytes: free === undefined ? undefined : free - min(free, reserve),
      }
    })
    return usableBytesOf(spaces, settings)
  }

  /** Without a membership, a peer that goes offline would just disappear. */
  #absent(): readonly PeerId[] {
    const { monitor, adminStates } = this.#deps
    return monitor.absent().filter((peer) => !adminStates.has('drain', peer))
  }

  /** Fallback for a peer that does not support the overview call: requests only its identity. */
  async #identityOnly(peer: PeerId, err: unknown, options: AbortOptions): Promise<PeerOverview> {
    if (!isClusterError(err, 'RPC_FAILED') && !isClusterError(err, 'RPC_NOT_AUTHORIZED')) throw err
    const { peername, version, error, ipfs } = await this.#deps.remote.id(peer, options)
    return { ...this.#unreachable(peer, error), peername, version, ipfsError: ipfs.error }
  }

  /** The overview of an unreachable peer. */
  #unreachable(peer: PeerId, error: string): PeerOverview {
    const peername = this.#deps.peerNames.nameOf(peer) ?? ''
    const nothing = { status: undefined, work: undefined, usedBytes: undefined, freeBytes: undefined, dashboards: [] }
    return { peer, peername, version: '', error, ipfsError: '', ...nothing }
  }
}
