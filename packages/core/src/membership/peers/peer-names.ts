import type { Clock, Logger, Monitor, NamedPeer, PeerId, PeerSet, Startable } from '@cluster/interface'
import type { ConsensusPolicy } from '@cluster/peer-kit'
import { type JsonFiles, SavedState } from '@cluster/runtime'
import { jsonFilesIn } from '@cluster/runtime/files'
import * as z from 'zod'
import type { AdminStates } from './admin-states.ts'
import { decodePing } from './identity.ts'

/** How long a peer is remembered after its removal or, without a membership, after it went offline. */
const GONE_FOR_MS = 24 * 3_600_000
/** Anyone with the cluster secret can come and go under any number of IDs, and with names of any length. */
const GONE_MAX = 1_000
const NAME_MAX = 256

const namedPeer = z.object({
  id: z.string(),
  peername: z.string().optional(),
  ipfsId: z.string().optional(),
  /** When the peer was first missing from the members. */
  goneAt: z.number().optional(),
})
type PeerNameRecord = z.output<typeof namedPeer>
const savedIn = (files: JsonFiles | undefined) =>
  new SavedState(files, 'peer-names.json', z.object({ peers: z.array(namedPeer) }))

/** The peers that a stopped peer knew, from its data directory. Throws DATA_DAMAGED. */
export async function storedPeerNames(folder: string, { hasMembership = true } = {}): Promise<readonly NamedPeer[]> {
  const { peers } = await savedIn(jsonFilesIn(folder)).read({ peers: [] })
  return peers.map(({ id, peername, goneAt }) => ({ id, peername, isRemoved: hasMembership && goneAt !== undefined }))
}

export interface PeerNamesDeps {
  readonly self: PeerId
  readonly ownName: string
  readonly files: JsonFiles | undefined
  readonly peerSet: Pick<PeerSet, 'storagePeers' | 'isTrusted'>
  readonly policy: Pick<ConsensusPolicy, 'membershipOf' | 'distrusts'>
  readonly adminStates: Pick<AdminStates, 'isExcused'>
  readonly monitor: Pick<Monitor, 'latestOf' | 'onMetric'>
  readonly clock: Clock
  readonly logger: Logger
}

/** The name and IPFS node in each peer's last ping. They are on disk, since a dead peer sends none after our restart. */
export class PeerNames implements Startable {
  readonly #deps: PeerNamesDeps
  /** The IPFS node in each ping. Every verdict on a pin needs it, and decoding takes longer than the verdict. */
  readonly #nodes = new WeakMap<object, PeerId | undefined>()
  readonly #state: ReturnType<typeof savedIn>
  #records = new Map<PeerId, PeerNameRecord>()
  #unsubscribe: (() => void) | undefined

  constructor(deps: PeerNamesDeps) {
    this.#deps = deps
    this.#state = savedIn(deps.files)
  }

  async load(): Promise<void> {
    try {
      for (const peer of (await this.#state.read({ peers: [] })).peers) this.#records.set(peer.id, peer)
    } catch (err) {
      this.#deps.logger.warn('cannot read the names of the peers; they will be recovered from their pings', { err })
    }
  }

  async start(): Promise<void> {
    const { self, monitor, peerSet } = this.#deps
    this.#unsubscribe = monitor.onMetric(({ name, peer }) => {
      if (name !== 'ping') return
      const known = this.#records.get(peer)
      const hasChanged = () => this.#nameInPing(peer) !== known?.peername || this.nodeOf(peer) !== known?.ipfsId
      // This peer's own ping is the regular occasion to notice changes of the membership.
      if (peer === self || (peerSet.isTrusted(peer) && hasChanged())) this.#save()
    })
    this.#save()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    await this.#state.settled()
  }

  nameOf(peer: PeerId): string | undefined {
    const { self, ownName } = this.#deps
    return peer === self ? ownName : (this.#nameInPing(peer) ?? this.#records.get(peer)?.peername)
  }

  nodeOf(peer: PeerId): PeerId | undefined {
    const ping = this.#deps.monitor.latestOf('ping', peer)
    if (ping !== undefined && !this.#nodes.has(ping))
      this.#nodes.set(ping, decodePing(ping.value).ipfsId?.slice(0, NAME_MAX))
    return (ping && this.#nodes.get(ping)) ?? this.#records.get(peer)?.ipfsId
  }

  /** The members, and the peers that were members recently. Calls none of them. */
  list(): readonly NamedPeer[] {
    const { policy } = this.#deps
    return this.#update().map(({ id, peername }) => ({
      id,
      peername,
      isRemoved: policy.membershipOf(id) === 'non-member',
    }))
  }

  #nameInPing(peer: PeerId): string | undefined {
    const ping = this.#deps.monitor.latestOf('ping', peer)
    return ping && decodePing(ping.value).peerName.slice(0, NAME_MAX)
  }

  #update(): readonly PeerNameRecord[] {
    const { peerSet, adminStates, clock } = this.#deps
    const now = clock.now()
    const members = new Set(peerSet.storagePeers())
    const gone = [...this.#records.values()]
      .filter(({ id }) => !members.has(id) && this.#isRemembered(id))
      .map(({ goneAt = now, ...record }) => ({ ...record, goneAt }))
      .filter(({ id, goneAt }) => goneAt + GONE_FOR_MS > now || adminStates.isExcused(id))
      .sort((a, b) => b.goneAt - a.goneAt)
    const present = [...members].map((id) => ({ id, peername: this.nameOf(id), ipfsId: this.nodeOf(id) }))
    const records = [...present, ...gone.slice(0, GONE_MAX)]
    this.#records = new Map(records.map((record) => [record.id, record]))
    return records
  }

  /** Without a membership, strangers come and go. Their names count only while they are online. */
  #isRemembered(peer: PeerId): boolean {
    return peer === this.#deps.self || !this.#deps.policy.distrusts(peer)
  }

  #save(): void {
    const peers = this.#update().filter(({ id }) => this.#isRemembered(id))
    // The next ping tries again. A failing disk is reported by the stores that matter more.
    this.#state
      .write({ peers })
      .catch((err: unknown) => this.#deps.logger.debug('cannot save the names of the peers', { err }))
  }
}
