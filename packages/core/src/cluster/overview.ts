import {
  type AbortOptions,
  type ClusterOverview,
  errorText,
  isClusterError,
  type PeerId,
  type PeerOverview,
  type PeerWork,
} from '@cluster/interface'
import { within } from '@cluster/runtime'
import { measureSpace, type Space } from '../capacity/space.ts'
import { peerStateOf } from '../reconciler/planner.ts'
import type { ClusterDeps } from './deps.ts'
import { askAll } from './fan-out.ts'
import { decodePing } from './identity.ts'
import { Recent } from './recent.ts'

/** Milliseconds that a peer may take. An overview has to be there at once, also when a peer hangs. */
const PEER_MS = 1_500
/** The same for the IPFS of a peer. */
const IPFS_MS = 1_000
/** To measure a large repository may take seconds of the disk. */
const SPACE_MS = 60_000
const WORK_MS = 1_000

/** Tells how the cluster is, without a look at the single pins. */
export class Overview {
  readonly #deps: ClusterDeps
  readonly #work: Recent<PeerWork>
  readonly #space: Recent<Space>

  constructor(deps: ClusterDeps) {
    const { tracker, ipfs, clock } = deps
    this.#deps = deps
    this.#work = new Recent(clock, WORK_MS, () => tracker.work())
    this.#space = new Recent(clock, SPACE_MS, () => measureSpace({ ipfs }, undefined, {}))
  }

  /** The overview of this peer. */
  async here(status: PeerOverview['status'], options: AbortOptions = {}): Promise<PeerOverview> {
    const { self, version, identity, clock, capacity, host } = this.#deps
    const soon = <T>(ask: () => Promise<T>) => within(clock, IPFS_MS, options, ask)
    const [ipfsError, measured, work] = await Promise.all([
      soon(() => identity.askIpfs()).then(({ error }) => error, errorText),
      // The informer's measurement includes the disk and decides whether the peer is full. With `reposize` there is none.
      capacity.own.space ?? soon(() => this.#space.get()).catch(() => undefined),
      this.#work.get(),
    ])
    options.signal?.throwIfAborted()
    // If IPFS does not answer, its space is left out. `ipfsError` has the reason.
    const space = ipfsError === '' ? measured : undefined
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
    }
  }

  async all(status: PeerOverview['status'], options: AbortOptions = {}): Promise<ClusterOverview> {
    const { self, consensus, remote, clock, state } = this.#deps
    const askOther = async (peer: PeerId, to: AbortOptions): Promise<PeerOverview> => {
      try {
        return { ...(await remote.overview(peer, to)), peer, error: '' }
      } catch (err) {
        return this.#plain(peer, err, to)
      }
    }
    const ask = (peer: PeerId, to: AbortOptions) => (peer === self ? this.here(status, to) : askOther(peer, to))
    const found = new Map<PeerId, PeerOverview>()
    const members = [...consensus.peers()].sort()
    for await (const answer of askAll(members, ask, { clock, limitMs: PEER_MS, ...options }))
      found.set(answer.peer, 'value' in answer ? answer.value : this.#silent(answer.peer, errorText(answer.error)))
    const peers = members.map((peer) => ({
      ...(found.get(peer) ?? this.#silent(peer, 'it does not answer this peer')),
      state: peerStateOf(this.#deps, peer),
    }))
    return {
      pins: state.count,
      ...(status?.replicas && { replicas: status.replicas }),
      scarcePins: status?.scarcePins ?? 0,
      peers: peers.sort((a, b) => a.peername.localeCompare(b.peername, 'en', { numeric: true })),
    }
  }

  /** For a peer without the overview call: asks only for its identity. */
  async #plain(peer: PeerId, err: unknown, options: AbortOptions): Promise<PeerOverview> {
    if (!isClusterError(err, 'RPC_FAILED') && !isClusterError(err, 'RPC_NOT_AUTHORIZED')) throw err
    const { peername, version, error, ipfs } = await this.#deps.remote.id(peer, options)
    return { ...this.#silent(peer, error), peername, version, ipfsError: ipfs.error }
  }

  /** The name is from the last ping. */
  #silent(peer: PeerId, error: string): PeerOverview {
    const { peerName } = decodePing(this.#deps.monitor.latestOf('ping', peer)?.value)
    const nothing = { status: undefined, work: undefined, usedBytes: undefined, freeBytes: undefined, dashboards: [] }
    return { peer, peername: peerName, version: '', error, ipfsError: '', ...nothing }
  }
}
