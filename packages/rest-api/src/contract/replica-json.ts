import type { BlockedPins, PinFault, ReplicaCount, ReplicaHealth } from '@cluster/interface'
import * as s from './schema.ts'

export const replicaCount = s.named('ReplicaCount', () =>
  s.object<ReplicaCount>({
    confirmed: s.doc(s.count, 'reachable members whose IPFS node holds the pin'),
    required: s.doc(s.count, 'the minimum replication factor, or the number of members if that factor is -1'),
  }),
)

export const replicaHealth = s.named('ReplicaHealth', () =>
  s.object<ReplicaHealth>({
    underReplicated: s.doc(
      s.count,
      'pins with fewer confirmed replicas than required; includes the pins counted in `unavailable`',
    ),
    unavailable: s.doc(s.count, 'pins without any confirmed replica'),
    degraded: s.optional(s.count, 'pins that have their minimum of replicas, but not their maximum'),
    misplaced: s.optional(s.count, 'pins whose replicas could span more failure domains'),
  }),
)

export const pinFaults = s.list(s.object<PinFault>({ cid: s.cid, name: s.string, why: s.string }))

export const blockedPins = s.named('BlockedPins', () =>
  s.object<BlockedPins>({
    count: s.count,
    examples: s.doc(pinFaults, 'a few of the affected pins, each with the reason why it is affected'),
  }),
)
