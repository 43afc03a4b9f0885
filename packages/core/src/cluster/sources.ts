import {
  type AbortOptions,
  type CidText,
  type Clock,
  isClusterError,
  type PeerId,
  TrackerStatus,
} from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { RemotePeers } from '../rpc/remote-peers.ts'
import { HOLDINGS, type Holding, type Sources } from '../tracker/holders.ts'
import { PEER_LIMIT_MS } from './fan-out.ts'

/** CIDs that are looked up at the same time. */
const AT_ONCE = 4
/** Milliseconds after which a peer that has refused a method is offered it again: it may have been upgraded. */
const REFUSED_FOR_MS = 600_000

export interface SourcesDeps {
  self: PeerId
  members: () => readonly PeerId[]
  remote: Pick<RemotePeers, 'holdings' | 'blockGet' | 'status'>
  clock: Clock
}

type Ask = (peer: PeerId, cids: readonly CidText[], options: AbortOptions) => Promise<readonly Holding[]>

/** Asks members what they hold, each with the best call that it has. */
export function sourcesOf({ self, members, remote, clock }: SourcesDeps): Sources {
  const isPinned = async (peer: PeerId, cid: CidText, options: AbortOptions) =>
    (await remote.status(peer, cid, options)).status === TrackerStatus.pinned
  const batched: Ask = async (peer, cids, options) =>
    [...(await remote.holdings(peer, cids, options))].map((byte) => HOLDINGS[byte] ?? 'none')
  /** Earlier releases return blocks. */
  const byBlock: Ask = (peer, cids, options) =>
    lookUp(cids, async (cid) => {
      if ((await remote.blockGet(peer, cid, options)).length === 0) return 'none'
      return (await isPinned(peer, cid, options)) ? 'pin' : 'root'
    })
  /** A Go peer only knows about the pins that are allocated to it. */
  const byStatus: Ask = (peer, cids, options) =>
    lookUp(cids, async (cid) => ((await isPinned(peer, cid, options)) ? 'pin' : 'none'))
  const fallbacks = new Map<PeerId, { ask: Ask; until: number }>()

  const askAnyhow: Ask = async (peer, cids, options) => {
    for (const [known, { until }] of fallbacks) if (until <= clock.monotonic()) fallbacks.delete(known)
    const fallback = fallbacks.get(peer)
    if (fallback !== undefined) return fallback.ask(peer, cids, options)
    try {
      return await batched(peer, cids, options)
    } catch (err) {
      if (!isRefusal(err)) throw err
    }
    for (const ask of [byBlock, byStatus]) {
      try {
        const holdings = await ask(peer, cids, options)
        fallbacks.set(peer, { ask, until: clock.monotonic() + REFUSED_FOR_MS })
        return holdings
      } catch (err) {
        if (!isRefusal(err)) throw err
      }
    }
    // It does not trust this peer.
    return []
  }
  return {
    members: () => members().filter((peer) => peer !== self),
    holdings: (peer, cids, options) => within(clock, PEER_LIMIT_MS, options, (to) => askAnyhow(peer, cids, to)),
  }
}

/** The answer to `PinTracker.Holdings`: for each CID one byte, the position in `HOLDINGS`. */
export async function answerHoldings(
  holding: (cid: CidText) => Promise<Holding>,
  cids: readonly CidText[],
): Promise<Uint8Array> {
  return Uint8Array.from(await lookUp(cids, holding), (each) => HOLDINGS.indexOf(each))
}

const isRefusal = (err: unknown): boolean =>
  isClusterError(err, 'RPC_NOT_AUTHORIZED') || isClusterError(err, 'RPC_FAILED')

async function lookUp(cids: readonly CidText[], one: (cid: CidText) => Promise<Holding>): Promise<readonly Holding[]> {
  const holdings: Holding[] = []
  for (let at = 0; at < cids.length; at += AT_ONCE)
    holdings.push(...(await Promise.all(cids.slice(at, at + AT_ONCE).map(one))))
  return holdings
}
