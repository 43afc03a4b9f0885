import type { PeerId } from '@cluster/interface'
import type { Counter } from './counters.ts'
import type { IpfsNode } from './ipfs-node.ts'

/** The invariants listed in docs/internals/testing.md#the-simulation-of-a-cluster. */
export type Invariant =
  | 'durability'
  | 'drain'
  | 'removal'
  | 'add'
  | 'upload'
  | 'lease'
  | 'check'
  | 'health'
  | 'convergence'
  | 'moves'
  | 'repair'
  | 'voluntary'
  | 'gc'
  | 'trash'
  | 'bulk'
  | 'undo'
  | 'hold'
  | 'request'
  | 'quota'
  | 'status'
  | 'rows'
  | 'failure'

/** A machine (`Host`), as the oracle and the IPFS nodes see it. */
export interface Machine {
  readonly id: PeerId
  readonly name: string
  /** The failure domain. It is empty if the cluster has only one. */
  readonly domain: string
  readonly ipfs: IpfsNode
  /** The peer is ready, and its IPFS node is up. */
  readonly isServing: boolean
  readonly hasJoined: boolean
  readonly mayBeDrained: boolean
  wasUpSince(time: number): boolean
}

/** The parts of the simulation (`World`) that all its components need. */
export interface Environment {
  readonly now: number
  readonly isCrdt: boolean
  readonly hosts: readonly Machine[]
  readonly members: readonly Machine[]
  /** The members that have no vote in the committed peerset. */
  readonly nonVoters: readonly Machine[]
  isMember(host: Machine): boolean
  count(counter: Counter, line?: string): void
  note(counter: Counter | undefined, line?: string): void
  violate(invariant: Invariant, why: string): void
  describeFaults(): string
}

export const domainsOf = (hosts: readonly Machine[]): ReadonlySet<string> => new Set(hosts.map(({ domain }) => domain))

export const namesOf = (hosts: readonly Machine[]): string =>
  `[${hosts.map(({ name, domain }) => (domain === '' ? name : `${name}@${domain}`))}]`
