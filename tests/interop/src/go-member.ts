import type { Host } from '@cluster/e2e/lab/hosts.ts'
import type { Speaker } from './rest.ts'

export interface GoOptions {
  readonly name: string
  readonly secret: string
  /** Only of Go's own service, which cannot join others then. Default: `raft`. */
  readonly consensus?: 'crdt'
  /** Raft takes a snapshot after so many entries, and keeps so many behind it. */
  readonly snapshots?: { readonly threshold: number; readonly trailing: number }
  /**
   * Off by default. It announces itself and looks for others by multicast DNS, and dials them or only remembers them (Go's own
   * service always dials). No addresses are told to it then.
   */
  readonly mdns?: 'look' | 'dial'
  /** In a lab, where it listens on the port that all peers have. Default: this machine, on loopback. */
  readonly host?: Host
}

/** Any peer with an id and an address, also a peer of ours. */
export type Founder = Pick<GoMember, 'id' | 'address'>

/** A peer that is not ours: the Go program of this folder, or Go's own service. */
export interface GoMember extends Speaker {
  readonly id: string
  /** Ends in /p2p/ID. */
  readonly address: string
  readonly running: boolean
  /** What it has logged, raft's lines among it. */
  readonly log: string
  /** Begins a cluster of these peers; all of them are told the same. */
  found(founders: readonly Founder[]): Promise<void>
  /** Resolves when it is a voter with the whole log. `others`: Go peers that it knows from the beginning. */
  join(address: string, others?: readonly GoMember[]): Promise<void>
  leads(): Promise<boolean>
  /** How many log entries it could not decode. */
  rejected(): Promise<number>
  /** How many snapshots it has installed. */
  restored(): Promise<number>
  /** Like a power cut, for the process. */
  kill(): Promise<void>
  /** Resolves when the process has ended by itself. */
  exited(timeoutMs?: number): Promise<void>
  tail(): string
}
