import { hasKnownHash, isDataOf } from '@cluster/connector-kit'
import type { AbortOptions, PeerId } from '@cluster/interface'
import type { CID } from 'multiformats/cid'
import { type IpfsPort, storedBlock } from '../ipfs/index.ts'
import { callOrDefault } from './fallbacks.ts'
import type { RemotePeers } from './remote-peers.ts'

export interface BlockFromDeps {
  readonly self: PeerId
  readonly ipfs: Pick<IpfsPort, 'blockGet'>
  readonly remote: Pick<RemotePeers, 'blockGet'>
}

/** Reads a block from the disk of a peer, which may be this one. Returns undefined if it has no intact copy. */
export async function blockFrom(
  { self, ipfs, remote }: BlockFromDeps,
  peer: PeerId,
  cid: CID,
  options: AbortOptions,
): Promise<Uint8Array | undefined | 'unsupported'> {
  // The connector checks the hash of an offline read.
  if (peer === self) return storedBlock(ipfs, cid.toString(), options)
  const data = await callOrDefault(remote, 'blockGet', peer, cid.toString(), options)
  if (data === 'unsupported') return data
  return (hasKnownHash(cid) ? isDataOf(cid, data) : data.length > 0) ? data : undefined
}
