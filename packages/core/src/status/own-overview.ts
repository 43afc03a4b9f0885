import type { PeerHealthFacts } from '@cluster/interface'
import {
  type AbortOptions,
  type Alert,
  type Clock,
  errorText,
  type Factors,
  type PeerId,
  type PeerStatus,
  type PeerWork,
  type ScrubStatus,
} from '@cluster/interface'
import type { ClusterSettings, ConsensusPolicy } from '@cluster/peer-kit'
import { Cached } from '@cluster/peer-kit'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { Capacity, ControlledTracker, Space } from '@cluster/replica'
import { within } from '@cluster/runtime'
import type { HostInfo, OwnIdentity } from '../membership/peers/index.ts'

/** Bounds the size of an overview. */
const OVERVIEW_ALERTS_MAX = 100

export interface OwnOverviewDeps {
  readonly self: PeerId
  readonly version: string
  readonly policy: Pick<ConsensusPolicy, 'sync'>
  readonly identity: OwnIdentity
  readonly tracker: Pick<ControlledTracker, 'work'>
  readonly ipfs: Pick<IpfsPort, 'refusesStrangers'>
  readonly capacity: Pick<Capacity, 'space' | 'measure'>
  readonly host: Pick<HostInfo, 'dashboards'>
  readonly settings: Pick<ClusterSettings, 'replicationFactorMin' | 'replicationFactorMax'>
  readonly healthFacts?: ((replication: Factors) => Promise<Partial<PeerHealthFacts>>) | undefined
  readonly following?: PeerHealthFacts['following']
  readonly checker: { readonly scrubStatus: ScrubStatus | undefined; readonly alerts: readonly Alert[] }
  readonly clock: Clock
}

/** Timeout for each measurement. It is shorter than the time that other peers wait for the overview. */
const TIMEOUT_MS = 1_000
/** Cache TTL for disk usage: measuring a large repository can take seconds of disk I/O. */
const SPACE_TTL_MS = 60_000
const WORK_TTL_MS = 1_000

/** Measures what a peer reports about itself. */
export class OwnOverview {
  readonly #deps: OwnOverviewDeps
  readonly #work: Cached<PeerWork>
  readonly #space: Cached<Space>
  readonly #alerts: () => readonly Alert[]
  readonly #refreshFacts: Cached<void>
  /** The program's latest facts. They stand in for those that take too long. */
  #facts: Partial<PeerHealthFacts> | undefined

  constructor(deps: OwnOverviewDeps, alerts: () => readonly Alert[]) {
    const { tracker, capacity, healthFacts, settings, clock } = deps
    this.#deps = deps
    this.#alerts = alerts
    this.#work = new Cached(clock, WORK_TTL_MS, () => tracker.work())
    this.#space = new Cached(clock, SPACE_TTL_MS, () => capacity.measure({}))
    this.#refreshFacts = new Cached(clock, 0, async () => {
      this.#facts = await healthFacts?.({ min: settings.replicationFactorMin, max: settings.replicationFactorMax })
    })
  }

  async measure(status: PeerStatus, options: AbortOptions = {}): Promise<PeerHealthFacts> {
    const { self, version, identity, policy, clock, capacity, host, checker } = this.#deps
    const withTimeout = <T>(call: (to: AbortOptions) => Promise<T>) => within(clock, TIMEOUT_MS, options, call)
    const [ipfsError, measured, work, isLagging] = await Promise.all([
      withTimeout(() => identity.ipfsIdentity()).then(({ error }) => error, errorText),
      // Prefer the free space that admits uploads. It is unknown before the peer is ready, or if the disk informer's
      // metric is `reposize`.
      capacity.space ?? withTimeout(() => this.#space.get()).catch(() => undefined),
      // This reads the disk, whose failure must not hide the other facts.
      this.#work.get().catch(() => undefined),
      status.ready &&
        !policy.sync.isSynced &&
        withTimeout((to) => policy.sync.whenSynced(to)).then(
          () => false,
          () => true,
        ),
      withTimeout(() => this.#refreshFacts.get()).catch(() => undefined),
    ])
    options.signal?.throwIfAborted()
    // If IPFS is unreachable, omit the disk usage; `ipfsError` has the reason.
    const space = ipfsError === '' ? measured : undefined
    const scrub = checker.scrubStatus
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
      ...(this.#deps.ipfs.refusesStrangers() && { refusesStrangers: true }),
      alerts: this.#alerts()
        .slice(0, OVERVIEW_ALERTS_MAX)
        .map(({ name, peer, value }) => ({ name, peer, value })),
      isLagging,
      following: this.#deps.following,
      ...this.#facts,
    }
  }
}
