import { eventually } from '@cluster/testkit'
import type { Machine } from '../src/stored-blocks.ts'
import { ELECTION, read, readLines } from './requests.ts'
import type { Site } from './site.ts'

/** A pin as returned by the REST API. */
export interface PinLine {
  readonly cid: string
  readonly name: string
  readonly type: 'pin' | 'meta-pin' | 'clusterdag-pin' | 'shard-pin'
  readonly allocations: readonly string[] | null
  readonly max_depth: number
  readonly reference: string | null
  readonly expire_at: string
}

interface StatusLine {
  readonly cid: string
  readonly peer_map: Readonly<Record<string, { peername: string; status: string; error: string }>> | null
}

export const isHere = ({ type, allocations }: PinLine, { peer }: Machine): boolean =>
  type !== 'meta-pin' && (!allocations?.length || allocations.includes(peer.id))

/** Whether the pin is a shard or a cluster DAG. */
export const isPart = ({ type }: PinLine): boolean => type === 'shard-pin' || type === 'clusterdag-pin'

/**
 * Returns a pin's expiry in wall-clock milliseconds. A time in year 1 means never. Shards and cluster DAGs have no
 * expiry of their own: they stay as long as a root needs them.
 */
export const expiryOf = (pin: PinLine): number => {
  const time = Date.parse(pin.expire_at)
  return time > 0 && !isPart(pin) ? time : Number.POSITIVE_INFINITY
}

/** Returns the pinset once all peers agree on it. */
export const pinsetOf = (sites: readonly Machine[]): Promise<readonly PinLine[]> =>
  eventually(() => commonPinset(sites), ELECTION)

async function commonPinset(sites: readonly Machine[]): Promise<readonly PinLine[]> {
  const path = '/allocations?filter=all&consistent=true'
  const texts = await Promise.all(sites.map(({ peer }) => read(peer, path)))
  const [text = ''] = texts
  if (texts.some((other) => other !== text)) throw new Error('the peers have different pinsets')
  return text
    .split('\n')
    .filter((line) => line !== '')
    .map((line): PinLine => JSON.parse(line))
}

/** Waits for a short while until a peer has pinned a CID. Returns false if it has not. */
export function isPinnedOn({ peer }: Site, cid: string): Promise<boolean> {
  const isPinned = async () => {
    const { peer_map: peers }: StatusLine = JSON.parse(await read(peer, `/pins/${cid}?local=true`))
    return peers?.[peer.id]?.status === 'pinned'
  }
  return eventually(isPinned, { timeoutMs: 10_000, intervalMs: 100 }).catch(() => false)
}

/** Whether a peer that is no longer allocated still pins a CID, because its handover is not complete. */
export async function isRetainedOn({ peer }: Machine, cid: string): Promise<boolean> {
  const { peer_map: peers }: StatusLine = JSON.parse(await read(peer, `/pins/${cid}?local=true`))
  return peers?.[peer.id]?.error.startsWith('replica kept') === true
}

const GOOD = ['pinned', 'remote', 'sharded']

/**
 * Finds the pins that are not yet pinned in IPFS. Maps each CID to a description of the affected peers and their
 * errors.
 */
export async function unsettled({ peer }: Site): Promise<ReadonlyMap<string, string>> {
  const found = new Map<string, string>()
  for (const { cid, peer_map: peers } of await eventually(() => readLines<StatusLine>(peer, '/pins'), ELECTION)) {
    const bad = Object.values(peers ?? {}).filter(({ status }) => !GOOD.includes(status))
    if (bad.length > 0)
      found.set(cid, bad.map(({ peername, status, error }) => `${peername}: ${status} ${error}`).join('; '))
  }
  return found
}
