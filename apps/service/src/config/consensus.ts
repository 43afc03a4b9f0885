import { UsageError } from '@cluster/cli'
import { CrdtFolder } from '@cluster/consensus-crdt'
import { RaftFolder } from '@cluster/core'
import type { ServiceConfig } from './schema.ts'

type Sections = ServiceConfig['consensus']

export interface RaftMode {
  readonly name: 'raft'
  readonly section: NonNullable<Sections['raft']>
  readonly folder: RaftFolder
}

export interface CrdtMode {
  readonly name: 'crdt'
  readonly section: NonNullable<Sections['crdt']>
  readonly folder: CrdtFolder
}

export type ConsensusMode = RaftMode | CrdtMode

/** The consensus mode that a loaded configuration selects, with its settings and its data directory. */
export function modeOf({ consensus: { raft, crdt } }: Pick<ServiceConfig, 'consensus'>): ConsensusMode {
  if (raft !== undefined) return { name: 'raft', section: raft, folder: new RaftFolder(raft.data_folder) }
  if (crdt !== undefined) return { name: 'crdt', section: crdt, folder: new CrdtFolder(crdt.data_folder) }
  throw new TypeError('the configuration has no consensus section')
}

/** For what only exists with raft. `instead` tells the user of a crdt peer what to do. */
export function raftOf(config: Pick<ServiceConfig, 'consensus'>, instead = 'use a raft peer'): RaftMode {
  const mode = modeOf(config)
  if (mode.name === 'raft') return mode
  throw new UsageError(`this only applies to raft, but the peer is configured for crdt. Fix: ${instead}`)
}
