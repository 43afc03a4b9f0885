import {
  type AbortOptions,
  type CidText,
  type Clock,
  isClusterError,
  isEverywhere,
  isRecord,
  type PeerId,
  type Pin,
  PinType,
  type StateChange,
  type StateReader,
} from '@cluster/interface'
import { unlessAborted, within } from '@cluster/runtime'
import type { ConsensusPolicy } from '../../common/consensus-policy.ts'
import { HOLDINGS } from '../../common/rpc/holdings.ts'
import type { RemotePeers } from '../../common/rpc/remote-peers.ts'
import { confirms, type Ledger } from '../tracker/ledger.ts'
import type { Run } from '../tracker/run.ts'
import { ownMark } from './mark.ts'

const ASK_MS = 2_000
/** How often the pinset is scanned again while an upload prevents a search. */
const RESCAN_MS = 30_000
/** Stands for the allocations of a pin that is replicated everywhere. */
const EVERYONE = '*'

export interface HoldersDeps {
  readonly self: PeerId
  readonly others: () => readonly PeerId[]
  readonly isConnected: (peer: PeerId) => boolean
  readonly adminRecords: { isRetired(peer: PeerId): boolean }
  readonly policy: ConsensusPolicy
  readonly state: StateReader
  readonly ledger: Pick<Ledger, 'get'>
  readonly remote: Pick<RemotePeers, 'holdings'>
  readonly clock: Clock
}

/** For each peer, one of the uploads that are allocated to it and are not complete on this peer. */
type Uploads = Map<PeerId, CidText>

/**
 * No pin identifies a file inside an upload: only a peer that stores it can. So a search needs the answer "absent" from
 * every peer that may hold an upload.
 */
export class UploadHolders {
  readonly #deps: HoldersDeps
  /** Writes only add to a scan, so an outdated one can delay a search, but never allows one. */
  #scan: { readonly uploads: Uploads; readonly finishedAt: Promise<number> } | undefined

  constructor(deps: HoldersDeps) {
    this.#deps = deps
  }

  apply(changes: readonly StateChange[]): void {
    for (const change of changes)
      if (change.type === 'replaced') this.#scan = undefined
      else if (change.type === 'pin' && this.#scan && mayBeUpload(change.pin)) note(this.#scan.uploads, change.pin)
  }

  /** Asks for the missing block, not the root, which members also have after an attempt that fetched only a part. */
  async refusal(block: CidText, options: AbortOptions): Promise<Run['searchRefusal']> {
    const { self, others, isConnected, adminRecords, policy, clock } = this.#deps
    // Without a membership, only the pinset tells which absent or untrusted peers matter.
    if (policy.findsPeersByMetrics) this.#scan ??= this.#startScan()
    const scan = this.#scan
    const scannedAt = scan ? await unlessAborted(scan.finishedAt, options.signal) : 0
    const trusted = [...others(), ...(policy.sync.offlinePeers?.() ?? [])].filter((peer) => !policy.distrusts(peer))
    const uploads = new Map(scan?.uploads)
    const everywhere = uploads.get(EVERYONE)
    if (everywhere !== undefined) for (const peer of trusted) uploads.set(peer, everywhere)
    const holders = [...uploads.keys()].filter((id) => id !== EVERYONE && id !== self && !adminRecords.isRetired(id))
    const members = trusted.filter((peer) => policy.membershipOf(peer) === 'member' || isConnected(peer))
    const refusals = await Promise.all(
      [...new Set([...members, ...holders])].map((peer) => this.#ask(peer, block, uploads.get(peer), options)),
    )
    options.signal?.throwIfAborted()
    const refusal = refusals.find(Boolean)
    if (refusal && holders.length > 0 && this.#scan === scan && clock.monotonic() - scannedAt >= RESCAN_MS)
      this.#scan = undefined
    return refusal
  }

  async #ask(peer: PeerId, block: CidText, upload: CidText | undefined, options: AbortOptions) {
    const { remote, policy, clock } = this.#deps
    try {
      // There is no fallback for Go peers: their status of a pin says nothing about the blocks inside another.
      const [holding] = await within(clock, ASK_MS, options, (to) => remote.holdings(peer, [block], to))
      if (holding === HOLDINGS.indexOf('none')) return undefined
      return { cause: `peer ${peer} has block ${block}`, fix: 'check the connection to its IPFS node' }
    } catch (err) {
      // No peer answers a follower, which therefore goes by the pinset alone.
      if (upload === undefined && policy.isRefusal(err)) return undefined
      const risk = `may have the content as part of ${upload === undefined ? 'an upload' : `the upload ${upload}`}`
      if (isClusterError(err, 'RPC_NOT_AUTHORIZED') || isClusterError(err, 'RPC_FAILED'))
        return {
          cause: `peer ${peer} does not say which blocks it has, and ${risk}`,
          fix: "that peer must run this release rather than Go's, reach its IPFS node, and trust this peer",
        }
      const isRemovable = policy.changesMembers || policy.sync.offlinePeers?.().includes(peer)
      return {
        cause: `peer ${peer} does not answer, and ${risk}`,
        fix: `start that peer${isRemovable ? `, or run \`ipfs-cluster-ctl peers rm ${peer}\` if it is gone for good` : ''}`,
      }
    }
  }

  #startScan() {
    const { state, ledger, clock } = this.#deps
    const uploads: Uploads = new Map()
    const check = async (pin: Pin) => {
      if (!confirms(await ledger.get(pin.cid), pin)) note(uploads, pin)
    }
    const scan = async () => {
      for await (const pins of state.list()) await Promise.all(pins.filter(mayBeUpload).map(check))
      return clock.monotonic()
    }
    const finishedAt = scan()
    finishedAt.catch(() => {
      this.#scan = undefined
    })
    return { uploads, finishedAt }
  }
}

const mayBeUpload = (pin: Pin): boolean => pin.type !== PinType.meta && !isRecord(pin) && ownMark(pin) === undefined

function note(uploads: Uploads, pin: Pin): void {
  for (const peer of isEverywhere(pin) ? [EVERYONE] : pin.allocations) uploads.set(peer, pin.cid)
}
