/** The default replication factors of the whole cluster. */

import { FACTORS_SYNTAX, type Factors, formatFactors, parseFactors } from '../../factors.ts'
import { nothing, one, operation, stream } from '../operation.ts'
import { argument, DRY_RUN, invalid, type Option, option } from '../parameters.ts'
import * as s from '../schema.ts'
import { restoredPin } from './history.ts'

const factors = s.struct({ min: s.doc(s.count, '-1 means every peer'), max: s.count })

const ownReplication = s.struct({ factors, configured: factors, isSet: s.boolean })
/** What a peer knows about its own default. */
export interface OwnReplication extends s.Infer<typeof ownReplication> {}

const peerReplication = s.struct({
  peer: s.peerId,
  peername: s.string,
  source: s.doc(
    s.oneOf(['cluster', 'config', 'unsupported', 'unknown']),
    '`cluster`: the setting of the cluster. `config`: its own configuration. `unsupported`: always its own configuration, since it is a Go peer. `unknown`: it has not responded',
  ),
  factors: s.optional(factors, 'for the pins that this peer accepts; absent if it cannot tell'),
  configured: s.optional(factors, 'those of its own configuration'),
})
export interface PeerReplication extends s.Infer<typeof peerReplication> {}

const defaultReplication = s.named('DefaultReplication', () =>
  s.struct({
    factors: s.doc(factors, 'those of the contacted peer'),
    isSet: s.doc(s.boolean, 'the cluster has a setting, which overrides the configuration of the peers'),
    peers: s.list(peerReplication),
  }),
)
/** The replication factors of pins that ask for none. */
export interface DefaultReplication extends s.Infer<typeof defaultReplication> {}

const existingPins = s.struct({
  from: s.doc(s.list(factors), 'the former defaults, by which the pins are selected'),
  pins: s.doc(s.count, 'pins, versions, requests and objects that get the new factors'),
  others: s.doc(s.count, 'those that keep other factors'),
  bytes: s.optional(s.count, 'the estimated size of all replicas of `pins`; absent if it is unknown'),
  plannedBytes: s.optional(s.count, 'the same after the change'),
})
export interface ExistingPins extends s.Infer<typeof existingPins> {}

const replicationPlan = s.named('ReplicationPlan', () =>
  s.struct({
    current: defaultReplication,
    factors,
    existing: s.doc(existingPins, 'what `existing` changes, even if it is not given'),
    belowMinimum: s.doc(s.count, 'pins that keep a lower minimum than the new one, which `raise` would change'),
    freeBytes: s.optional(s.count, 'the free space above the reserve, summed over the peers that report it'),
    refusal: s.optional(s.string, 'why the change would be refused'),
  }),
)
/** What a change of the default replication would do. */
export interface ReplicationPlan extends s.Infer<typeof replicationPlan> {}

const FACTORS: Option<'factors', Factors, Factors> = {
  name: 'factors',
  option: 'factors',
  type: 'string',
  text: `${FACTORS_SYNTAX}; required`,
  parse: (text) => parseFactors(text) ?? invalid('factors', text, FACTORS_SYNTAX),
  format: formatFactors,
}
const EXISTING = option.boolean(
  'existing',
  'includesExisting',
  'also change the pins of all accounts that have the former default',
)
const RAISE = option.boolean('raise', 'raises', 'like `existing`, and also raise all pins that have a lower minimum')

export const REPLICATION_OPERATIONS = {
  replication: operation(
    'GET /replication',
    'admin',
    'Get the default replication factors of each peer.',
    one(defaultReplication),
    { peerCall: { name: 'Cluster.Replication', output: ownReplication, replyBytesMax: 1 << 10 } },
  ),
  /** Scans the pinset. */
  replicationPlan: operation(
    'GET /replication/plan',
    'admin',
    'Get what a change of the default replication would do, and whether it fits.',
    one(replicationPlan),
    { query: [argument(FACTORS), EXISTING, RAISE] },
  ),
  /** Throws BAD_REQUEST with the `refusal` of the plan. */
  replicationSet: operation(
    'POST /replication',
    'admin',
    'Set the default replication factors of all peers. With `existing`, streams a line for each edited pin; repeat an interrupted request to complete it.',
    stream(restoredPin),
    { query: [argument(FACTORS), EXISTING, RAISE, DRY_RUN] },
  ),
  replicationUnset: operation(
    'DELETE /replication',
    'admin',
    'Make each peer use the default replication factors of its own configuration again.',
    nothing,
  ),
} as const
