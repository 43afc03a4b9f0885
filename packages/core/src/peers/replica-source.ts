import { type Clock, isAllocatedTo, type PeerId, type Pin, type ReplicaSource } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { RemotePeers } from '../rpc/remote-peers.ts'

const BLOCK_TIMEOUT_MS = 10_000

export interface ReplicaSourceDeps {
  self: PeerId
  members: () => readonly PeerId[]
  remote: Pick<RemotePeers, 'blockGet'>
  clock: Clock
}

/** Fetches the blocks of a pin from other peers, trying the allocated peers first. */
export const replicaSourceOf =
  ({ self, members, remote, clock }: ReplicaSourceDeps) =>
  (pin: Pin): ReplicaSource => {
    const others = members().filter((peer) => peer !== self)
    const candidates = new Set([...others.filter((peer) => isAllocatedTo(pin, peer)), ...others])
    return async function* (cid, options) {
      for (const peer of candidates) {
        try {
          yield await within(clock, BLOCK_TIMEOUT_MS, options, (to) => remote.blockGet(peer, cid, to))
        } catch {
          options.signal.throwIfAborted()
          // The peer is down, or is a Go peer, which serves no blocks. Skip it for the remaining blocks.
          candidates.delete(peer)
        }
      }
    }
  }
