import {
  type AbortOptions,
  assertNotDiverged,
  type CidText,
  type ConsensusSession,
  errorText,
  type GcKey,
  type GcProgress,
  type PeerId,
  type PeerSet,
  type RepoGc,
} from '@cluster/interface'
import { assertWritable } from '@cluster/peer-kit'
import type { LocalOption, RemotePeers } from '@cluster/peer-kit/rpc'
import { callWhileResponsive, collectGarbageOn } from '@cluster/peer-kit/rpc'
import type { History } from '@cluster/replica'
import { type CollectDeps, collectBlocks } from '../holds/index.ts'
import type { OwnIdentity, PeerNames } from '../membership/peers/index.ts'

export interface GcDeps extends CollectDeps {
  readonly self: PeerId
  readonly history: Pick<History, 'gracePeriods'>
  readonly identity: OwnIdentity
  readonly consensus: Pick<ConsensusSession, 'divergence'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly remote: Pick<RemotePeers, 'repoGcLocal' | 'repoGcForced' | 'version'>
  readonly peerNames: Pick<PeerNames, 'nameOf'>
  readonly capacity: CollectDeps['capacity'] & { readonly own: { readonly heldBytes: number | undefined } }
}

interface CollectOptions extends AbortOptions {
  readonly isForced?: boolean
}

/**
 * Maximum number of removed CIDs listed in a garbage collection result. A reply with a million CIDs would stall its
 * sender and its receiver for seconds.
 */
const KEYS_MAX = 50_000

/** Collects garbage on all peers, one at a time. A peer's failure is reported in its result. */
export async function collectGarbage(
  deps: GcDeps,
  options: CollectOptions & LocalOption = {},
): Promise<readonly RepoGc[]> {
  if (options.local) return [await collectLocalGarbage(deps, options)]
  assertWritable(deps)
  const results: RepoGc[] = []
  for (const peer of deps.peerSet.storagePeers()) results.push(await collectOn(deps, peer, options))
  return results
}

export async function* collectWithProgress(
  deps: GcDeps,
  options: AbortOptions = {},
): AsyncIterable<readonly GcProgress[]> {
  assertWritable(deps)
  const peers = deps.peerSet.storagePeers()
  let left = peers.length
  for (const peer of peers) {
    yield [{ peer, peername: nameOf(deps, peer), isDone: false, removed: 0, error: '', left }]
    const { peername, keys, more, error, freedBytes, unusedBytes, heldBytes } = await collectOn(deps, peer, options)
    const failed = keys.filter((key) => key.error !== '')
    const removed = keys.length - failed.length + more
    yield [
      {
        peer,
        peername,
        isDone: true,
        removed,
        error: error || (failed[0]?.error ?? ''),
        left: --left,
        freedBytes,
        unusedBytes,
        heldBytes,
      },
    ]
  }
}

const nameOf = ({ peerNames }: GcDeps, peer: PeerId): string => peerNames.nameOf(peer) ?? ''

async function collectOn(deps: GcDeps, peer: PeerId, options: CollectOptions): Promise<RepoGc> {
  try {
    if (peer === deps.self) return await collectLocalGarbage(deps, options)
    return await callWhileResponsive(deps, peer, options, (to) =>
      collectGarbageOn(deps.remote, peer, options.isForced, to),
    )
  } catch (err) {
    options.signal?.throwIfAborted()
    return { peer, peername: nameOf(deps, peer), keys: [], more: 0, error: errorText(err) }
  }
}

/** Collects garbage on this peer. A failure is reported in the result. */
export async function collectLocalGarbage(
  deps: GcDeps,
  { isForced, ...options }: CollectOptions = {},
): Promise<RepoGc> {
  assertNotDiverged(deps.consensus.divergence())
  const keys: GcKey[] = []
  const result: RepoGc = { peer: deps.self, peername: deps.identity.current.peername, keys, more: 0, error: '' }
  if (isForced) result.isForced = true
  const onKey = (key: GcKey) => {
    if (keys.length < KEYS_MAX) return void keys.push(key)
    result.more++
    result.error ||= key.error
  }
  try {
    const { freedBytes, unusedBytes } = await collectBlocks(deps, isForced ? 'forced' : 'manual', { ...options, onKey })
    if (freedBytes !== undefined) result.freedBytes = freedBytes
    if (unusedBytes) result.unusedBytes = unusedBytes
    const { heldBytes } = deps.capacity.own
    if (heldBytes !== undefined && (await holdsRemovedPins(deps, options))) result.heldBytes = Math.round(heldBytes)
  } catch (err) {
    options.signal?.throwIfAborted()
    result.error = errorText(err)
  }
  return result
}

/**
 * Collects garbage on this peer, except for what is in its grace period. Returns the pins whose blocks a later collection may
 * free. Throws if the collection fails.
 */
export async function collectUnattended(
  deps: GcDeps,
  { isFull = true, ...options }: { readonly isFull?: boolean } & AbortOptions,
): Promise<readonly CidText[]> {
  assertNotDiverged(deps.consensus.divergence())
  return (await collectBlocks(deps, isFull ? 'full' : 'automatic', options)).unconfirmed
}

/** The size of the held content is measured in the background, and may be from before a purge or an undo. */
async function holdsRemovedPins({ history, state }: GcDeps, options: AbortOptions): Promise<boolean> {
  for await (const chunk of history.gracePeriods.listPinned(options))
    for (const [cid] of chunk) if ((await state.get(cid)) === undefined) return true
  return false
}
