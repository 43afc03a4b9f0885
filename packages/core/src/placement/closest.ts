import type { CidText, PeerId } from '@cluster/interface'
import { blake2b } from '@noble/hashes/blake2.js'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'

const hash = (bytes: Uint8Array): Uint8Array => blake2b(bytes, { dkLen: 32 })
const peerHash = (peer: PeerId): Uint8Array => hash(base58btc.baseDecode(peer))

/**
 * Picks the single peer that performs a cluster-wide task for a CID (docs/internals/go/cluster.md#the-closest-peer). All peers
 * reach the same result without coordination. `peers` must contain only live peers: a task assigned to a dead peer
 * would never run.
 */
export class Closest {
  readonly #hashes = new Map<PeerId, Uint8Array>()

  isClosest(self: PeerId, cid: CidText, peers: readonly PeerId[]): boolean {
    const target = hash(CID.parse(cid).bytes)
    const own = this.#hashOf(self)
    return peers.every((peer) => peer === self || compareDistances(own, this.#hashOf(peer), target) <= 0)
  }

  #hashOf(peer: PeerId): Uint8Array {
    return this.#hashes.getOrInsertComputed(peer, peerHash)
  }
}

function compareDistances(a: Uint8Array, b: Uint8Array, target: Uint8Array): number {
  for (let i = 0; i < target.length; i++) {
    const byte = target[i] ?? 0
    const difference = ((a[i] ?? 0) ^ byte) - ((b[i] ?? 0) ^ byte)
    if (difference !== 0) return difference
  }
  return 0
}
