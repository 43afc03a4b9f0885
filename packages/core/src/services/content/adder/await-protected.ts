import {
  type CidText,
  ClusterError,
  errorText,
  isAllocatedTo,
  type PeerId,
  type Pin,
  PinType,
  STATUS_NAMES,
  TrackerStatus,
} from '@cluster/interface'
import { callAll, pause } from '@cluster/runtime'
import type { AddDeps } from './deps.ts'

/** How long the pin may take to reach a peer and leave its queue. Once it runs, the peer's `pin_timeout` applies. */
const START_TIMEOUT_MS = 300_000
/** A peer may still report the error of an earlier attempt until the new pin reaches it. */
const ERROR_TIMEOUT_MS = 10_000
const POLL_MIN_MS = 25
const POLL_MAX_MS = 1_000

/**
 * Resolves when the blocks of a committed pin, which `receivers` have stored, are safe from garbage collection. A Go peer
 * may have collected them at any time, so if no other peer has them, only its IPFS pin proves that they are stored.
 */
export async function awaitProtected(
  deps: Pick<AddDeps, 'self' | 'remote' | 'clock'>,
  pin: Pin,
  receivers: readonly PeerId[],
  signal: AbortSignal,
): Promise<void> {
  // IPFS pins the shards of such content, and never its root.
  if (pin.type === PinType.meta) return
  if (receivers.some((peer) => peer === deps.self || !deps.remote.isGo(peer))) return
  const holders = receivers.filter((peer) => isAllocatedTo(pin, peer))
  if (holders.length > 0) await awaitPinned(deps, pin.cid, holders, signal)
}

/** Resolves when one of `peers` has pinned `cid`. Throws IPFS_FAILED if none of them is going to. */
async function awaitPinned(
  { remote, clock }: Pick<AddDeps, 'remote' | 'clock'>,
  cid: CidText,
  peers: readonly PeerId[],
  signal: AbortSignal,
): Promise<void> {
  const start = clock.monotonic()
  for (let interval = POLL_MIN_MS; ; interval = Math.min(2 * interval, POLL_MAX_MS)) {
    const waited = clock.monotonic() - start
    const failures: string[] = []
    for await (const reply of callAll(peers, (peer, to) => remote.status(peer, cid, to), { signal, clock })) {
      const { status, error } =
        'error' in reply ? { status: TrackerStatus.clusterError, error: errorText(reply.error) } : reply.value
      if (status === TrackerStatus.pinned) return
      const timeout = status === TrackerStatus.pinError ? ERROR_TIMEOUT_MS : START_TIMEOUT_MS
      if (status !== TrackerStatus.pinning && waited >= timeout)
        failures.push(`${reply.peer} has not pinned ${cid} (${STATUS_NAMES[status]}${error && `: ${error}`})`)
    }
    if (failures.length === peers.length)
      throw new ClusterError('IPFS_FAILED', {
        why: `${failures.join('; ')}. A Go peer does not protect an upload from garbage collection. Keep the original, and run the command again`,
      })
    await pause(clock, interval, signal)
  }
}
