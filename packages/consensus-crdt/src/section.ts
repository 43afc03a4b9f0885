import { type CrdtConfig, defaultCrdtConfig } from '@cluster/crdt'
import { formatGoDuration, goDuration, type PeerId, positiveDuration } from '@cluster/interface'
import { about, refuseValue, wholeNumber, withoutEffect } from '@cluster/interface/settings'
import { typedPeerId } from '@cluster/peerstore'
import * as z from 'zod'

export interface CrdtSettings extends CrdtConfig {
  readonly clusterName: string
  /** The peers that may change the pinset, besides this one. `*` stands for all peers. */
  readonly trustedPeers: readonly (PeerId | '*')[]
  /** The metric by which a peer shows that it takes part. */
  readonly peersetMetric: string
}

export const defaultCrdtSettings: CrdtSettings = {
  ...defaultCrdtConfig,
  clusterName: 'ipfs-cluster',
  trustedPeers: ['*'],
  peersetMetric: 'ping',
}

const trustedPeer = z.codec(z.string(), z.string(), {
  decode: (text, ctx) => {
    try {
      return text.trim() === '*' ? '*' : typedPeerId(text)
    } catch {
      return refuseValue(ctx, 'is neither a peer id (12D3KooW…, Qm…) nor "*"')
    }
  },
  encode: (id) => id,
})

const hidden = { hidden: true }

const batching = z.strictObject({
  max_batch_size: about(
    wholeNumber.prefault(0),
    'Number of changed pins at which a batch is sent to the other peers. Batching needs both this and `max_batch_age`, and keeps the DAG small.',
    'A pin in a batch is on disk and visible on this peer when it is acknowledged. `0`: only concurrent writes are sent together.',
  ),
  max_batch_age: about(
    goDuration.prefault('0s'),
    'How long a change may wait in a batch before it is sent to the other peers.',
  ),
  max_queue_size: about(
    z.int().positive({ error: 'should be larger than 0' }).meta(hidden).prefault(defaultCrdtSettings.maxQueueSize),
    'Maximum number of writes that wait for the disk. Further writes are rejected.',
  ),
})

/** The section `consensus.crdt` of service.json. */
export const crdtSection = about(
  z.strictObject({
    cluster_name: about(
      z.string().min(1).prefault(defaultCrdtSettings.clusterName),
      'Peers share a pinset only if they have the same name.',
    ),
    trusted_peers: about(
      z.array(trustedPeer).prefault([]),
      'The peers that may change the pinset and call privileged methods of this peer. `*` trusts every peer that has the secret.',
      'If the list is empty, this peer trusts only itself. A trusted peer passes on the writes of the peers that it trusts.',
    ),
    batching: batching.prefault({}),
    repair_interval: about(
      goDuration.prefault(formatGoDuration(defaultCrdtSettings.repairIntervalMs)),
      'At the start and at this interval, a store that was marked with `state crdt mark-dirty` is checked for corrupt and missing nodes. `0s`: never.',
      'Nodes that are known to be missing are always fetched.',
    ),
    rebroadcast_interval: about(
      positiveDuration.meta(hidden).prefault(formatGoDuration(defaultCrdtSettings.rebroadcastIntervalMs)),
      'How often the heads of the DAG are announced again, for peers that have missed a write.',
    ),
    peerset_metric: about(
      z.string().min(1).meta(hidden).prefault(defaultCrdtSettings.peersetMetric),
      'The peers that have a valid metric of this name are the peers of the cluster.',
    ),
    datastore_namespace: withoutEffect(z.string().meta(hidden).prefault('/c'), 'the DAG has its own directory'),
  }),
  'Replicates the pinset without a leader: the name of the cluster, and the peers that may write.',
)

export const crdtInit = { trusted_peers: ['*'] } satisfies z.input<typeof crdtSection>

export const crdtSettingsOf = (section: z.output<typeof crdtSection>): CrdtSettings => ({
  clusterName: section.cluster_name,
  trustedPeers: section.trusted_peers,
  peersetMetric: section.peerset_metric,
  maxBatchSize: section.batching.max_batch_size,
  maxBatchAgeMs: section.batching.max_batch_age,
  maxQueueSize: section.batching.max_queue_size,
  repairIntervalMs: section.repair_interval,
  rebroadcastIntervalMs: section.rebroadcast_interval,
})
