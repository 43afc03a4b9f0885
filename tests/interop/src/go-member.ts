import type { Host } from '@cluster/e2e/lab/hosts.ts'
import type { Peer } from '@cluster/e2e/peer.ts'
import type { RestPeer } from './rest.ts'

export interface GoOptions {
  readonly name: string
  readonly secret: string
  /** The consensus component. Default: `raft`. A crdt peer cannot use `join`. */
  readonly consensus?: 'crdt'
  /** Raft takes a snapshot after `threshold` entries and retains `trailing` entries. */
  readonly snapshots?: { readonly threshold: number; readonly trailing: number }
  /**
   * Enables mDNS discovery, which is off by default. The peer is then given no addresses of other peers. With `dial`,
   * it connects to the peers that it discovers. With `look`, it only records them. The real Go service always connects.
   */
  readonly mdns?: 'look' | 'dial'
  /** The lab host to run on, using the default cluster port. Default: this machine, on loopback. */
  readonly host?: Host
  /** Only for gopeer: the peer that will replace it, whose identity and cluster port it uses. */
  readonly successor?: Peer
  /** Only for gopeer. Without it, our peers stop sending it uploads once they have asked about its IPFS node. */
  readonly claimsIpfs?: boolean
}

/** Any peer with an id and an address, Go or TypeScript. */
export type InitialPeer = Pick<GoMember, 'id' | 'address'>

/** A Go peer: either the test program gopeer or the real Go service. */
export interface GoMember extends RestPeer {
  readonly id: string
  /** The peer's multiaddress, ending in /p2p/ID. */
  readonly address: string
  readonly running: boolean
  /** The peer's log output, including raft's. */
  readonly log: string
  /** Bootstraps a cluster of these peers. Call it on each of them with the same list. */
  found(initialPeers: readonly InitialPeer[]): Promise<void>
  /**
   * Joins the cluster through `address`, and resolves when this peer is a voter and has caught up. `others` are Go
   * peers whose addresses this peer is given at startup.
   */
  join(address: string, others?: readonly GoMember[]): Promise<void>
  leads(): Promise<boolean>
  /** The number of log entries that the peer could not decode. */
  rejected(): Promise<number>
  /** The number of snapshots that the peer has installed. */
  restored(): Promise<number>
  /** Sends SIGKILL. */
  kill(): Promise<void>
  /** Resolves when the process exits on its own. */
  exited(timeoutMs?: number): Promise<void>
  tail(): string
}
