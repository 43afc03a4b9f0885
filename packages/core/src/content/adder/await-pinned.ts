import { type CidText, ClusterError, errorText, type PeerId, STATUS_NAMES, TrackerStatus } from '@cluster/interface'
import { callAll, pause } from '@cluster/runtime'
import type { AddDeps } from './deps.ts'

/** How long the pin may take to reach a peer and leave its queue. Once it runs, the peer's `pin_timeout` applies. */
const START_TIMEOUT_MS = 300_000
/** A peer may still report the error of an earlier attempt until the new pin reaches it. */
const ERROR_TIMEOUT_MS = 10_000
const POLL_MIN_MS = 25
const POLL_MAX_MS = 1_000

/** Resolves when one of `peers` has pinned `cid`. Throws IPFS_FAILED if none of them is going to. */
export async function awaitPinned(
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
