import { hasKnownHash, isDataOf } from '@cluster/connector-kit'
import type { AbortOptions, BlockRun, CidText, PeerId } from '@cluster/interface'
import type { IpfsPort } from '@cluster/peer-kit/ipfs'
import type { RemotePeers } from '@cluster/peer-kit/rpc'
import { callOrDefault } from '@cluster/peer-kit/rpc'
import { parseCid } from '@cluster/runtime/forms'

export interface BlockFromDeps {
  readonly self: PeerId
  readonly ipfs: Pick<IpfsPort, 'blockGetRun'>
  readonly remote: Pick<RemotePeers, 'pullBlocks'>
}

/** Reads from the disk of a peer, which may be this one. A block without an intact copy is undefined. */
export async function blocksFrom(
  { self, ipfs, remote }: BlockFromDeps,
  peer: PeerId,
  cids: readonly CidText[],
  { bytesMax, ...options }: { readonly bytesMax: number } & AbortOptions,
): Promise<BlockRun | 'unsupported'> {
  // The connector verifies what it reads from its own disk.
  if (peer === self) return ipfs.blockGetRun(cids, { ...options, bytesMax })
  const run = await callOrDefault(remote, 'pullBlocks', peer, { cids, bytesMax }, options)
  if (run === 'unsupported') return run
  return cids.slice(0, Math.max(run.length, 1)).map((cid, i) => (isCopyOf(cid, run[i]) ? run[i] : undefined))
}

function isCopyOf(text: CidText, data: Uint8Array | undefined): boolean {
  if (data === undefined) return false
  const cid = parseCid(text)
  return hasKnownHash(cid) ? isDataOf(cid, data) : data.length > 0
}
