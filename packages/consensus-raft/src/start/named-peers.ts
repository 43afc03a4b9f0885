import type { PeerId } from '@cluster/interface'
import type { LogStatus, StartStep } from '@cluster/raft'

/** What a peer that is about to bootstrap knows of the peers in `peer_addresses`, and of those that have asked it. */
export interface NamedPeersInput {
  readonly self: PeerId
  /** The initial peerset with which this peer would bootstrap. */
  readonly list: readonly PeerId[]
  /** The latest status of each of those peers that has sent one. */
  readonly heard: ReadonlyMap<PeerId, LogStatus>
  /** Those whose status is still worth waiting for. */
  readonly expected: readonly PeerId[]
}

/**
 * Decides whether this peer may bootstrap a cluster beside its named peers (docs/internals/raft.md#bootstrapping). Unlike a peer
 * in the peerstore, one that is down does not prevent that: peers often share a configuration that names them all.
 */
export function stepBesideNamed({ self, list, heard, expected }: NamedPeersInput): StartStep {
  const those = (test: (log: LogStatus['log'], members: readonly PeerId[]) => boolean) =>
    [...heard].flatMap(([peer, status]) => (test(status.log, membersOf(status)) ? [peer] : []))
  const through = those((log, members) => log === 'member' && members.includes(self))
  if (through.length > 0) return { type: 'return', through }
  const [by] = those((log) => log === 'member')
  if (by !== undefined) return { type: 'refuse', by }
  const whom = [...expected, ...those((log, members) => log !== 'none' || goesFirst(members, list))]
  return whom.length > 0 ? { type: 'ask', whom } : { type: 'found', list }
}

export const membersOf = ({ members }: LogStatus): readonly PeerId[] => members.map(({ id }) => id)

/** Orders two planned clusters in the same way on both sides: the larger one first, and then by peer ID. */
const goesFirst = (theirs: readonly PeerId[], ours: readonly PeerId[]): boolean =>
  theirs.length === ours.length ? theirs.toSorted().join() < ours.toSorted().join() : theirs.length > ours.length
