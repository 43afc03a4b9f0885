import { CONDITIONS, type Evaluation, emptyOverview, evaluate } from '@cluster/health'
import type { PeerHealthFacts } from '@cluster/interface'
import {
  type AbortOptions,
  type Alert,
  type ClusterOverview,
  distinctReplicas,
  errorText,
  type Monitor,
  type PeerId,
  type PeerOverview,
  type PeerSet,
  type PeerState,
  type PeerStatus,
  type ReplicaHealth,
  type StateReader,
} from '@cluster/interface'
import type { ClusterSettings, ConsensusPolicy } from '@cluster/peer-kit'
import { Cached } from '@cluster/peer-kit'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { overviewOf } from '@cluster/peer-kit/rpc'
import type { Capacity } from '@cluster/replica'
import { defaultReserve, roomOf } from '@cluster/replica'
import { callAll } from '@cluster/runtime'
import { type AdminStates, type BackupGuard, peerStateOf } from '../membership/peers/index.ts'
import { AllocationCheck, type AllocationCheckDeps } from './allocation-check.ts'
import { OwnOverview, type OwnOverviewDeps } from './own-overview.ts'
import { StoppedBackups, type StoppedBackupsDeps } from './stopped-backups.ts'
import type { Counted } from './tally.ts'
import { type WritesDeps, writeCapacityOf } from './writes.ts'

export interface OverviewDeps extends OwnOverviewDeps, AllocationCheckDeps, StoppedBackupsDeps {
  readonly settings: Pick<ClusterSettings, 'replicationFactorMin' | 'replicationFactorMax' | 'monitorPingIntervalMs'>
  readonly policy: Pick<ConsensusPolicy, 'sync' | 'mayWrite' | 'distrusts' | 'needsQuorum'>
  readonly holdings: WritesDeps['holdings']
  readonly placement: AllocationCheckDeps['placement'] & WritesDeps['placement']
  readonly state: Pick<StateReader, 'count'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly adminStates: Pick<AdminStates, 'has' | 'list'>
  readonly remote: Pick<RemotePeers, 'overview' | 'id'>
  readonly backupGuard: Pick<BackupGuard, 'nodes' | 'hasPrivateVersions'>
  readonly monitor: Pick<Monitor, 'latest' | 'latestOf'> & { absent(): readonly PeerId[] }
  readonly capacity: Pick<Capacity, 'space' | 'measure' | 'isFull' | 'members'>
}

type Reports = ReadonlyMap<PeerId, PeerHealthFacts>

/** Per-peer timeout. An overview must be fast even if a peer hangs. */
const OVERVIEW_TIMEOUT_MS = 1_500
/** For its notifications, a peer compares its settings with this many of the peers whose IDs follow its own. */
const NEIGHBOURS = 2
const NO_RESPONSE = 'it did not respond to this peer'

/**
 * Leaves out the fewest replicas if a peer has failed since they were counted, because that number would overstate. A
 * peer that has returned since may hold the pins that were unavailable.
 */
function stillTrue(replicas: ReplicaHealth, counted: Counted, peers: readonly PeerOverview[]): ReplicaHealth {
  const up = new Set(peers.flatMap(({ peer, error, ipfsError }) => (error === '' && ipfsError === '' ? peer : [])))
  const { fewestReplicas: _, copying: __, ...rest } = replicas
  const { unavailable, unfetched = 0, unchecked = 0 } = replicas
  if (unavailable > unfetched && counted.absent.some((peer) => up.has(peer)))
    return { ...rest, unavailable: unfetched, unchecked: unchecked + unavailable - unfetched }
  return counted.confirming.every((peer) => up.has(peer)) ? replicas : rest
}

/** Gathers the facts of the cluster without reading individual pins, and evaluates the health conditions on them. */
export class Overview {
  readonly #deps: OverviewDeps
  readonly #own: OwnOverview
  readonly #allocation: AllocationCheck
  readonly #backups: StoppedBackups
  readonly #neighbours: Cached<Reports>

  constructor(deps: OverviewDeps, alerts: () => readonly Alert[]) {
    this.#deps = deps
    this.#own = new OwnOverview(deps, alerts)
    this.#allocation = new AllocationCheck(deps)
    this.#backups = new StoppedBackups(deps)
    this.#neighbours = new Cached(deps.clock, deps.settings.monitorPingIntervalMs, () => this.#askNeighbours())
  }

  /** The overview of this peer. */
  here(status: PeerStatus, options?: AbortOptions): Promise<PeerHealthFacts> {
    return this.#own.measure(status, options)
  }

  /** Calls all members. `counted` says whose replicas the counts in `status` include. */
  async all(status: PeerStatus, counted: Counted, options: AbortOptions = {}): Promise<ClusterOverview> {
    const { self, peerSet, settings, clock, state, monitor } = this.#deps
    const call = (peer: PeerId, to: AbortOptions) => (peer === self ? this.here(status, to) : this.#ask(peer, to))
    const members = [...peerSet.storagePeers()].sort()
    const [reports, allocationError, stoppedBackups] = await Promise.all([
      this.#gather([...new Set([...members, self])], call, options),
      this.#allocationError(status),
      this.#backups.lines(status),
    ])
    const facts = this.#describe(members, (peer) => reports.get(peer) ?? this.#unknown(peer, NO_RESPONSE))
    const peers = facts.filter(({ peer }) => peer !== self || members.includes(self))
    const isBlocked = allocationError !== undefined && settings.replicationFactorMin > 0
    const room = isBlocked ? { usableBytes: 0n, largestPinBytes: 0n } : this.#room(peers)
    const replicas = status.replicas && stillTrue(status.replicas, counted, peers)
    const refusesSaves = await this.#refusesSaves(peers)
    return {
      pins: state.count,
      ...(replicas && { replicas }),
      ...room,
      // Until it exchanges pings, a peer has no metrics by which to choose others.
      ...(monitor.latestOf('ping', self) && { writes: writeCapacityOf(this.#deps, peers) }),
      peers: peers.map(({ settings: _, following: __, ...overview }) => overview),
      conditions: evaluate(
        {
          isEverywhere: settings.replicationFactorMin < 0,
          peers: facts,
          replicas,
          allocationError,
          refusesSaves,
          stoppedBackups,
        },
        clock.now(),
      ).present,
    }
  }

  /**
   * The conditions that this peer notifies of: its own, and those of the cluster. Every peer may poll this, so it relies
   * on pings instead of calling all members.
   */
  async conditions(status: PeerStatus, counted: Counted, options?: AbortOptions): Promise<Evaluation> {
    const { self, peerSet, clock } = this.#deps
    const [own, allocationError, stoppedBackups] = await Promise.all([
      this.here(status, options),
      this.#allocationError(status),
      this.#backups.lines(status),
    ])
    const neighbours = Object.keys(own.settings ?? {}).length > 0 ? await this.#neighbours.get() : undefined
    const down = new Set(this.unreachablePeers())
    const peers = this.#describe(peerSet.storagePeers(), (peer) =>
      peer === self
        ? own
        : { ...this.#unknown(peer, down.has(peer) ? NO_RESPONSE : ''), settings: neighbours?.get(peer)?.settings },
    )
    const refusesSaves = await this.#refusesSaves(peers)
    const isEverywhere = this.#deps.settings.replicationFactorMin < 0
    const facts = { isEverywhere, peers, replicas: status.replicas, allocationError, refusesSaves, stoppedBackups }
    const { present, unknown } = evaluate({ ...facts, hasUncountedPeers: counted.absent.length > 0 }, clock.now())
    return {
      present: present.filter(({ name, peer }) => peer === self || CONDITIONS[name].scope === 'cluster'),
      unknown,
    }
  }

  /** The peers whose ping has expired. Empty until this peer exchanges pings, which it does once it has been ready. */
  unreachablePeers(): readonly PeerId[] {
    const { self, peerSet, monitor } = this.#deps
    const alive = new Set(monitor.latest('ping').map(({ peer }) => peer))
    return alive.has(self) ? [...peerSet.storagePeers(), ...this.#absent()].filter((peer) => !alive.has(peer)) : []
  }

  #room(peers: readonly (PeerOverview & { state: PeerState })[]): ReturnType<typeof roomOf> {
    const { monitor, capacity, settings, holdings } = this.#deps
    const shared = holdings.verdicts.sharedNodes()
    const upFirst = peers.toSorted((a, b) => Number(a.error !== '') - Number(b.error !== ''))
    const spaces = distinctReplicas(upFirst, ({ peer }) => shared.get(peer)).map(
      ({ peer, state, error, ipfsError, usedBytes, freeBytes }) => {
        // A Go peer reports its free space only as a metric, and an unreachable peer has left its last one.
        const free = freeBytes ?? monitor.latestOf('freespace', peer)?.weight
        const byDefault = usedBytes === undefined ? 0n : defaultReserve(usedBytes + (free ?? 0n))
        const reserve = BigInt(Math.ceil(capacity.members.reserveOf(peer) ?? Number(byDefault)))
        return {
          state,
          isReachable: error === '' && ipfsError === '',
          isFull: capacity.isFull(peer),
          freeBytes: free === undefined ? undefined : free > reserve ? free - reserve : 0n,
        }
      },
    )
    return roomOf(spaces, settings)
  }

  /** Without a membership, a peer that goes offline would just disappear. */
  #absent(): readonly PeerId[] {
    const { monitor, adminStates } = this.#deps
    return monitor.absent().filter((peer) => !adminStates.has('drain', peer))
  }

  /** Lists the members, the absent peers and this one, which may not be a member yet, by name. */
  #describe(members: readonly PeerId[], factsOf: (peer: PeerId) => PeerHealthFacts) {
    const { self, adminStates } = this.#deps
    const inMaintenance = adminStates.list().flatMap(({ peer, maintenanceUntil }) => (maintenanceUntil ? [peer] : []))
    return [...new Set([...members, ...this.#absent(), ...inMaintenance, self])]
      .map((peer) => ({ ...factsOf(peer), state: peerStateOf(this.#deps, peer) }))
      .sort((a, b) => a.peername.localeCompare(b.peername, 'en', { numeric: true }))
  }

  async #allocationError({ ready }: PeerStatus): Promise<string | undefined> {
    return ready && this.#deps.policy.mayWrite ? this.#allocation.error() : undefined
  }

  async #refusesSaves(peers: readonly PeerOverview[]): Promise<boolean> {
    return peers.some(({ refusesStrangers }) => !refusesStrangers) && this.#deps.backupGuard.hasPrivateVersions()
  }

  #askNeighbours(): Promise<Reports> {
    const { self, monitor, policy } = this.#deps
    const live = monitor
      .latest('ping')
      .flatMap(({ peer }) => (policy.distrusts(peer) ? [] : peer))
      .sort()
    const ring = [...live.filter((peer) => peer > self), ...live.filter((peer) => peer < self)]
    return this.#gather(ring.slice(0, NEIGHBOURS), (peer, to) => this.#ask(peer, to), {})
  }

  async #gather(
    peers: readonly PeerId[],
    call: (peer: PeerId, to: AbortOptions) => Promise<PeerHealthFacts>,
    options: AbortOptions,
  ): Promise<Reports> {
    const reports = new Map<PeerId, PeerHealthFacts>()
    for await (const reply of callAll(peers, call, {
      clock: this.#deps.clock,
      limitMs: OVERVIEW_TIMEOUT_MS,
      ...options,
    }))
      reports.set(reply.peer, 'value' in reply ? reply.value : this.#unknown(reply.peer, errorText(reply.error)))
    return reports
  }

  async #ask(peer: PeerId, options: AbortOptions): Promise<PeerHealthFacts> {
    const { remote, policy } = this.#deps
    const overview = await overviewOf(remote, peer, options)
    return policy.distrusts(peer) ? { ...overview, settings: undefined } : overview
  }

  /** The overview of a peer that has sent none. */
  #unknown(peer: PeerId, error: string): PeerOverview {
    const { peerNames, backupGuard } = this.#deps
    const isPrivate = backupGuard.nodes.recorded(peer) === 'private'
    return { ...emptyOverview(peer, peerNames.nameOf(peer) ?? ''), error, ...(isPrivate && { refusesStrangers: true }) }
  }
}
