import {
  type ClusterOverview,
  formatTime,
  jsonFloat,
  jsonList,
  jsonString,
  jsonStrings,
  type MetricHistory,
  PEER_STATES,
  type PeerOverview,
  type PeerWork,
  type ScrubStatus,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
import {
  asBigInt,
  asList,
  asNumber,
  asObject,
  asString,
  asStrings,
  asTime,
  optionalField,
  orNull,
} from './json-values.ts'
import { peerStatus } from './peer-json.ts'
import { replicaHealth } from './replica-json.ts'

const unlessNull = <T>(json: unknown, decode: (json: unknown) => T): T | undefined =>
  json === null || json === undefined ? undefined : decode(json)

const encodeWork = (work: PeerWork): string =>
  `{"queued":${work.queued},"pinning":${work.pinning},"failed":${work.failed},"unpinning":${work.unpinning}` +
  `,"oldest":${orNull(work.oldest, (time) => `"${formatTime(time)}"`)}}`

const decodeWork = (json: unknown): PeerWork => {
  const o = asObject(json)
  return {
    queued: asNumber(o.queued),
    pinning: asNumber(o.pinning),
    failed: asNumber(o.failed),
    unpinning: asNumber(o.unpinning),
    oldest: asTime(o.oldest),
  }
}

const encodeScrub = (scrub: ScrubStatus): string =>
  `{"interval_ms":${jsonFloat(scrub.intervalMs)}` +
  `,"completed_at":${orNull(scrub.completedAt, (time) => `"${formatTime(time)}"`)}` +
  `,"unverifiable_pins":${scrub.unverifiablePins},"progress":${orNull(scrub.progress, jsonFloat)}` +
  `,"corrupt_blocks":${scrub.corruptBlocks},"repaired_blocks":${scrub.repairedBlocks}}`

const decodeScrub = (json: unknown): ScrubStatus => {
  const o = asObject(json)
  return {
    intervalMs: asNumber(o.interval_ms),
    completedAt: asTime(o.completed_at),
    unverifiablePins: asNumber(o.unverifiable_pins),
    progress: unlessNull(o.progress, asNumber),
    corruptBlocks: asNumber(o.corrupt_blocks),
    repairedBlocks: asNumber(o.repaired_blocks),
  }
}

type Alerts = NonNullable<PeerOverview['alerts']>

const encodeAlerts = (alerts: Alerts): string =>
  jsonList(
    alerts,
    ({ name, peer, value }) => `{"name":${jsonString(name)},"peer":${jsonString(peer)},"value":${jsonString(value)}}`,
  )

const decodeAlerts = (json: unknown): Alerts =>
  asList(json)
    .map((item) => asObject(item))
    .map(({ name, peer, value }) => ({ name: asString(name), peer: asString(peer), value: asString(value) }))

const encodePeer = (peer: PeerOverview): string =>
  `{"peer":"${peer.peer}","peername":${jsonString(peer.peername)},"version":${jsonString(peer.version)}` +
  `,"error":${jsonString(peer.error)},"status":${orNull(peer.status, peerStatus.encode)}` +
  `,"ipfs_error":${jsonString(peer.ipfsError)},"work":${orNull(peer.work, encodeWork)}` +
  `,"used_bytes":${orNull(peer.usedBytes, String)},"free_bytes":${orNull(peer.freeBytes, String)}` +
  `,"dashboards":${jsonStrings(peer.dashboards)}${optionalField('state', peer.state, jsonString)}` +
  `${optionalField('scrub', peer.scrub, encodeScrub)}${optionalField('alerts', peer.alerts, encodeAlerts)}}`

const decodePeer = (json: unknown): PeerOverview => {
  const o = asObject(json)
  const state = PEER_STATES.find((known) => known === o.state)
  return {
    peer: asString(o.peer),
    peername: asString(o.peername),
    version: asString(o.version),
    error: asString(o.error),
    status: unlessNull(o.status, peerStatus.decode),
    ipfsError: asString(o.ipfs_error),
    work: unlessNull(o.work, decodeWork),
    usedBytes: unlessNull(o.used_bytes, asBigInt),
    freeBytes: unlessNull(o.free_bytes, asBigInt),
    dashboards: asStrings(o.dashboards),
    ...(state !== undefined && { state }),
    ...(o.scrub !== undefined && { scrub: decodeScrub(o.scrub) }),
    ...(o.alerts !== undefined && { alerts: decodeAlerts(o.alerts) }),
  }
}

/** A summary of the cluster's health. */
export const clusterOverview: Codec<ClusterOverview> = {
  name: 'Overview',
  encode: ({ pins, replicas, scarcePins, usableBytes, peers }) =>
    `{"pins":${pins}${optionalField('replicas', replicas, replicaHealth.encode)}` +
    `,"scarce_pins":${scarcePins}${optionalField('usable_bytes', usableBytes, String)}` +
    `,"peers":${jsonList(peers, encodePeer)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      pins: asNumber(o.pins),
      ...(o.replicas !== undefined && { replicas: replicaHealth.decode(o.replicas) }),
      scarcePins: asNumber(o.scarce_pins),
      ...(o.usable_bytes !== undefined && { usableBytes: asBigInt(o.usable_bytes) }),
      peers: asList(o.peers).map(decodePeer),
    }
  },
}

/** The time series of a metric on each peer. */
export const metricHistories: Codec<readonly MetricHistory[]> = {
  name: 'MetricHistories',
  encode: (list) =>
    jsonList(
      list,
      ({ peer, points }) =>
        `{"peer":"${peer}","points":${jsonList(points, ([time, value]) => `[${time},${jsonFloat(value)}]`)}}`,
    ),
  decode: (json) =>
    asList(json).map((item) => {
      const o = asObject(item)
      const points = asList(o.points).map((point): readonly [number, number] => {
        const [time, value] = asList(point)
        return [asNumber(time), asNumber(value)]
      })
      return { peer: asString(o.peer), points }
    }),
}
