import { REQUEST_STATUSES } from '../accounts.ts'
import type { ReplicaCount, ReplicaHealth, Replication } from '../replicas.ts'
import * as s from './schema.ts'

export const replicaCount = s.named('ReplicaCount', () =>
  s.object<ReplicaCount>({
    confirmed: s.doc(s.count, 'reachable members whose IPFS node holds the pin'),
    required: s.doc(s.count, 'as in Replication, but without the replicas on peers that are offline for maintenance'),
    isUnchecked: s.optional(s.boolean, 'true if no replica is confirmed, but a running peer has yet to check its own'),
  }),
)

export const replication = s.named('Replication', () =>
  s.object<Replication>({
    status: s.doc(s.withDefault(s.oneOf(REQUEST_STATUSES), 'queued'), '`pinned` if the pin is replicated'),
    confirmed: s.doc(s.count, 'replicas on reachable peers'),
    required: s.doc(
      s.count,
      'the minimum replication factor; for -1 the reachable peers, but at least two unless there is only one',
    ),
    isStored: s.doc(
      s.boolean,
      'whether the pin is known to have its minimum of replicas, which for factor -1 is two unless there is only one peer; those on unreachable peers count if they were confirmed before',
    ),
    wasStored: s.optional(s.boolean, 'true if the pin is not stored, but has been, and a copy is left'),
    unreachable: s.doc(s.list(s.string), 'names of the peers that should hold the pin, and were skipped'),
    fault: s.optional(s.string, 'why the pin cannot get its required replicas until a peer recovers or is replaced'),
  }),
)

const replicaCounts = () => ({
  underReplicated: s.doc(
    s.count,
    'pins with fewer confirmed replicas than required; includes the pins counted in `unavailable`',
  ),
  unavailable: s.doc(s.count, 'pins without any confirmed replica'),
  unfetched: s.optional(s.count, 'unavailable pins whose content has yet to come from the IPFS network'),
  unchecked: s.optional(
    s.count,
    'under-replicated pins that `unavailable` leaves out, because a running peer has yet to check whether it holds them. `GET /health/replicas` has it in `faults`',
  ),
  inProgress: s.optional(s.count, 'new pins that the other counts leave out, because their replicas are on their way'),
  fewestReplicas: s.optional(
    s.count,
    'the fewest confirmed replicas of any pin, apart from those in `copying`; absent if it is not known. `GET /health/replicas` has it in `faults`',
  ),
  copying: s.optional(s.count, 'new pins whose first replica is on its way'),
  degraded: s.optional(s.count, 'pins that have their minimum of replicas, but not their maximum'),
  misplaced: s.optional(s.count, 'pins whose replicas could span more failure domains'),
})

const replicaFaults = s.named('ReplicaFaults', () => s.object<Omit<ReplicaHealth, 'faults'>>(replicaCounts()))

export const replicaHealth = s.named('ReplicaHealth', () =>
  s.object<ReplicaHealth>({
    ...replicaCounts(),
    faults: s.optional(replicaFaults, 'only in `GET /health/replicas`, whose own counts include the pins in progress'),
  }),
)

const pinFault = s.struct({
  cid: s.cid,
  name: s.string,
  why: s.string,
  files: s.optional(
    s.list(s.string),
    'up to 20 damaged files and directories, as paths within the pin; only from verify',
  ),
  hasMoreFiles: s.optional(s.boolean, 'true if `files` is incomplete'),
  hasCopy: s.optional(
    s.boolean,
    'whether a reachable peer has a confirmed replica, from which the pin is repaired; only from verify',
  ),
})
/** What is wrong with a pin on one peer. */
export interface PinFault extends s.Infer<typeof pinFault> {}
export const pinFaults = s.list(pinFault)

export const blockedPins = s.named('BlockedPins', () =>
  s.struct({
    count: s.count,
    examples: s.doc(pinFaults, 'a few of the affected pins, each with the reason why it is affected'),
  }),
)
/** Pins that block an operation. */
export interface BlockedPins extends s.Infer<typeof blockedPins> {}
