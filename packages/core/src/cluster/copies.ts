import { type Clock, isAllocatedTo, type PeerId, type Pin, type ReplicaSource } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { RemotePeers } from '../rpc/remote-peers.ts'

const BLOCK_LIMIT_MS = 10_000

export interface CopiesDeps {
  self: PeerId
  members: () => readonly PeerId[]
  remote: Pick<RemotePeers, 'blockGet'>
  clock: Clock
}

/** Gets blocks of a pin from other peers. The peers that the pin is allocated to are asked first. */
export const copiesFrom =
  ({ self, members, remote, clock }: CopiesDeps) =>
  (pin: Pin): ReplicaSource => {
    const others = members().filter((peer) => peer !== self)
    const asked = new Set([...others.filter((peer) => isAllocatedTo(pin, peer)), ...others])
    return async function* (cid, options) {
      for (const peer of asked) {
        try {
          yield await within(clock, BLOCK_LIMIT_MS, options, (to) => remote.blockGet(peer, cid, to))
        } catch {
          options.signal.throwIfAborted()
          // The peer is down, or a Go peer, which gives no blocks. It is not asked for the next ones.
          asked.delete(peer)
        }
      }
    }
  }
