import { bootstrapEntry } from '../../src/core/membership.ts'
import type { Configuration, Entry, NodeId } from '../../src/core/types.ts'
import { Checkers } from './checkers.ts'

/** One of the groups of a world. All have the same secret: a node also answers nodes of other groups. */
export class Group {
  readonly founders: readonly NodeId[]
  readonly list: Configuration
  readonly founding: Entry
  readonly checkers: Checkers

  constructor(founders: readonly NodeId[]) {
    this.founders = founders
    this.list = { servers: founders.map((id) => ({ id, suffrage: 'voter' })) }
    this.founding = bootstrapEntry(this.list)
    this.checkers = new Checkers(this.founding)
  }
}
