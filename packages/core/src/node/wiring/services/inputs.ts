import type { PeerPorts } from '../../peer-adapters.ts'
import type { CapacityParts } from '../capacity.ts'
import type { CommonParts } from '../common.ts'
import type { MembershipParts } from '../membership.ts'
import type { ReplicationParts } from '../replication.ts'
import type { StorageParts } from '../storage.ts'

export interface ServiceInputs {
  readonly ports: Pick<
    PeerPorts,
    'logger' | 'workers' | 'healthFacts' | 'blockIndexFolder' | 'pendingCollection' | 'freesChunks' | 'pinsetBackups'
  >
  readonly common: CommonParts
  readonly capacity: CapacityParts
  readonly membership: MembershipParts
  readonly storage: StorageParts
  readonly replication: ReplicationParts
}
