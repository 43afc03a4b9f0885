import { bootstrapEntry } from '../../src/core/membership.ts'
import type { Configuration, Entry, NodeId } from '../../src/core/types.ts'
import { Checkers } from './checkers.ts'

/** One Raft group in a simulation. All groups share a cluster secret, so their nodes can reach each other. */
export class Group {
  readonly initialPeers: readonly NodeId[]
  readonly list: Configuration
  readonly firstEntry: Entry
  readonly checkers: Checkers

  constructor(initialPeers: readonly NodeId[]) {
    this.initialPeers = initialPeers
    this.list = { servers: initialPeers.map((id) => ({ id, suffrage: 'voter' })) }
    this.firstEntry = bootstrapEntry(this.list)
    this.checkers = new Checkers(this.firstEntry)
  }
}
