import { crdtInit } from '@cluster/consensus-crdt'
import {
  allocatorSection,
  diskConfig,
  informersInit,
  monitorInit,
  monitorSection,
  pinQueueConfig,
  raftInit,
  raftSection,
  tagsConfig,
  trackerSection,
} from '@cluster/core'
import { hostInit } from '@cluster/host/section'
import * as z from 'zod'
import { metricsInit, metricsSection } from '../metrics/section.ts'
import { tracingInit, tracingSection } from '../tracing/section.ts'
import { gateway, httpApiInit, ipfsproxy, pinsvcapi, restapi, s3 } from './sections/api.ts'
import { cluster } from './sections/cluster.ts'
import { crdt } from './sections/crdt.ts'
import { embedded, embeddedInit, ipfshttp, ipfshttpInit } from './sections/ipfs.ts'

const oneIpfs = { error: 'has both ipfshttp and embedded: a peer uses only one IPFS node, so remove one of them' }

/**
 * The schema of service.json. The keys are listed in the order in which they are written to the file. Omitting an
 * optional section disables its component. After parsing, durations are in milliseconds and the secret is a byte array.
 */
export const serviceSchema = z.strictObject({
  cluster,
  consensus: z.strictObject({ crdt: crdt.optional(), raft: raftSection.optional() }),
  api: z.strictObject({
    gateway: gateway.optional(),
    ipfsproxy: ipfsproxy.optional(),
    pinsvcapi: pinsvcapi.optional(),
    restapi: restapi.optional(),
    s3: s3.optional(),
  }),
  ipfs_connector: z
    .strictObject({ embedded: embedded.optional(), ipfshttp: ipfshttp.optional() })
    .refine((nodes) => nodes.embedded === undefined || nodes.ipfshttp === undefined, oneIpfs),
  pin_tracker: z.strictObject({ stateless: trackerSection }),
  monitor: z.strictObject({ pubsubmon: monitorSection }),
  allocator: z.strictObject({ balanced: allocatorSection }),
  informer: z
    .strictObject({ disk: diskConfig.optional(), pinqueue: pinQueueConfig.optional(), tags: tagsConfig.optional() })
    .refine((informers) => Object.values(informers).some((informer) => informer !== undefined), {
      error: 'has no section: no informers are passed. Add "disk": {"metric_ttl": "30s", "metric_type": "freespace"}',
    }),
  observations: z.strictObject({ metrics: metricsSection, tracing: tracingSection }),
})

export type ServiceConfig = z.output<typeof serviceSchema>
/** The content of service.json before parsing. */
export type ServiceFile = z.input<typeof serviceSchema>

export type ConsensusName = keyof ServiceConfig['consensus']

/** The configuration that `init` writes. Omitted keys get their defaults. */
export const initFile = (ipfs: 'kubo' | 'embedded' = 'kubo', consensus: ConsensusName = 'raft'): ServiceFile => ({
  cluster: { ...hostInit },
  consensus: consensus === 'raft' ? { raft: raftInit } : { crdt: crdtInit },
  api: { ipfsproxy: {}, pinsvcapi: { ...httpApiInit }, restapi: { ...httpApiInit } },
  ipfs_connector: ipfs === 'kubo' ? { ipfshttp: ipfshttpInit } : { embedded: { ...embeddedInit } },
  pin_tracker: { stateless: {} },
  monitor: { pubsubmon: monitorInit },
  allocator: { balanced: {} },
  informer: structuredClone(informersInit),
  observations: { metrics: metricsInit, tracing: tracingInit },
})
