import type { CID } from 'multiformats/cid'

/** How a replica reaches the others. Pass incoming broadcasts of trusted authors to `MerkleCrdt.receive`. */
export interface CrdtTransport {
  /** Sends a message to all replicas. It may be lost. */
  broadcast(message: Uint8Array): Promise<void>
  /** Gets a node from `MerkleCrdt.block` of any replica. It may wait until `signal` aborts, and must then reject. */
  fetch(cid: CID, signal: AbortSignal): Promise<Uint8Array>
  /** Called for each node that has been stored, for a transport that keeps requests waiting. */
  stored?(cid: CID, bytes: Uint8Array, origin: { readonly isOwn: boolean }): void
}
