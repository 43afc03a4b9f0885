import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import { parsePeerstore } from '@cluster/peerstore'
import { within } from '@cluster/runtime'
import { fromDisk, isMissing, onDisk, writeDurably } from '@cluster/runtime/files'
import type { StartDeps } from './deps.ts'

const DIAL_TIMEOUT_MS = 5_000

/**
 * The addresses of the peers that `state recover` left out, in the format of the peerstore file. They are no longer
 * members, so nothing else would notice that one of them was recovered too, into a second cluster.
 */
export function leftOutFile(raftFolder: string) {
  const file = join(raftFolder, 'left-out')
  const content = () => readFile(file).catch((err: unknown) => (isMissing(err) ? '' : Promise.reject(err)))
  return {
    read: (): Promise<readonly { readonly peer: PeerId; readonly address: MultiaddrText }[]> =>
      fromDisk(file, async () => parsePeerstore(await content()).addresses),
    write: (addresses: readonly MultiaddrText[]): Promise<void> =>
      onDisk(file, () => writeDurably(file, addresses.map((address) => `${address}\n`).join(''))),
  }
}

/**
 * Returns the peers that a recovery left out, and makes them dialable. Until the recovered cluster has an ID, throws
 * RECOVERY_REFUSED if one of them is running. Every peer listens before it checks, so of two that start together at least
 * one sees the other.
 */
export async function checkLeftOut(
  { network, remote, clock, signal }: StartDeps,
  raftFolder: string,
  clusterId: string | undefined,
): Promise<readonly PeerId[]> {
  const addresses = await leftOutFile(raftFolder).read()
  await network.book.learn(addresses.map(({ address }) => address))
  const peers = [...new Set(addresses.map(({ peer }) => peer))]
  const refuseIfRunning = async (peer: PeerId) => {
    // Only the connection counts: a peer that is starting too rejects the call.
    await within(clock, DIAL_TIMEOUT_MS, { signal }, (call) => remote.clusterId(peer, call)).catch(() => undefined)
    if (network.connections.isConnected(peer)) throw new ClusterError('RECOVERY_REFUSED', { peer, listed: 'nowhere' })
  }
  if (clusterId === undefined) await Promise.all(peers.map(refuseIfRunning))
  return peers
}
