import type { GcProgress, NamedPeer, PeerAdminState, PeerDrain, PeerShare, Rebalance } from '@cluster/interface'
import { jsonList, jsonString } from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asBoolean, asList, asNumber, asObject, asString, optionalField } from './json-values.ts'
import { progressField } from './moves-json.ts'
import { blockedPins } from './replica-json.ts'

export const peerDrain: Codec<PeerDrain> = {
  name: 'PeerDrain',
  encode: ({ moved, pending, short, why, everywhere, stuck, reading, keptForUndo, progress }) =>
    `{"moved":${moved},"pending":${pending},"short":${short},"why":${jsonString(why)},"everywhere":${everywhere}` +
    optionalField('kept_for_undo', keptForUndo, blockedPins.encode) +
    optionalField('reading', reading, String) +
    `${optionalField('stuck', stuck, blockedPins.encode)}${progressField.encode(progress)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      moved: asNumber(o.moved),
      pending: asNumber(o.pending),
      short: asNumber(o.short),
      why: asString(o.why),
      everywhere: asNumber(o.everywhere),
      ...(o.kept_for_undo !== undefined && { keptForUndo: blockedPins.decode(o.kept_for_undo) }),
      ...(o.reading !== undefined && { reading: asNumber(o.reading) }),
      ...(o.stuck !== undefined && { stuck: blockedPins.decode(o.stuck) }),
      ...progressField.decode(o),
    }
  },
}

export const peerAdminState: Codec<PeerAdminState> = {
  name: 'PeerAdminState',
  encode: ({ peer, isDrained, isLeaving, maintenanceUntil }) => {
    const until = maintenanceUntil === undefined ? 'null' : `"${new Date(maintenanceUntil).toISOString()}"`
    return `{"peer":"${peer}","drained":${isDrained},"maintenance_until":${until}${optionalField('leaving', isLeaving, String)}}`
  },
  decode: (json) => {
    const o = asObject(json)
    const until = Date.parse(asString(o.maintenance_until))
    return {
      peer: asString(o.peer),
      isDrained: asBoolean(o.drained),
      ...(o.leaving !== undefined && { isLeaving: asBoolean(o.leaving) }),
      maintenanceUntil: Number.isNaN(until) ? undefined : until,
    }
  },
}

const encodeShare = ({ peer, pins, planned, bytes, plannedBytes }: PeerShare): string =>
  `{"peer":"${peer}","pins":${pins},"planned":${planned}${optionalField('bytes', bytes, String)}` +
  `${optionalField('planned_bytes', plannedBytes, String)}}`
const decodeShare = (json: unknown): PeerShare => {
  const o = asObject(json)
  return {
    peer: asString(o.peer),
    pins: asNumber(o.pins),
    planned: asNumber(o.planned),
    ...(o.bytes !== undefined && { bytes: asNumber(o.bytes) }),
    ...(o.planned_bytes !== undefined && { plannedBytes: asNumber(o.planned_bytes) }),
  }
}

export const rebalanceProgress: Codec<Rebalance> = {
  name: 'Rebalance',
  encode: ({ moved, reverted, left, peers, stuck, progress }) =>
    `{"moved":${moved},"left":${left},"peers":${jsonList(peers, encodeShare)}` +
    optionalField('reverted', reverted, String) +
    `${optionalField('stuck', stuck, blockedPins.encode)}${progressField.encode(progress)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      moved: asNumber(o.moved),
      left: asNumber(o.left),
      peers: asList(o.peers).map(decodeShare),
      ...(o.reverted !== undefined && { reverted: asNumber(o.reverted) }),
      ...(o.stuck !== undefined && { stuck: blockedPins.decode(o.stuck) }),
      ...progressField.decode(o),
    }
  },
}

export const gcProgress: Codec<GcProgress> = {
  name: 'GCProgress',
  encode: ({ peer, peername, isDone, removed, error, left }) =>
    `{"peer":"${peer}","peername":${jsonString(peername)},"done":${isDone},"removed":${removed},` +
    `"error":${jsonString(error)},"left":${left}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      peer: asString(o.peer),
      peername: asString(o.peername),
      isDone: asBoolean(o.done),
      removed: asNumber(o.removed),
      error: asString(o.error),
      left: asNumber(o.left),
    }
  },
}

export const peerNames: Codec<readonly NamedPeer[]> = {
  name: 'PeerNames',
  encode: (peers) =>
    JSON.stringify(
      peers.map(({ id, peername, isRemoved }) => ({ id, peername: peername ?? null, removed: isRemoved })),
    ),
  decode: (json) =>
    asList(json)
      .map(asObject)
      .map(({ id, peername, removed }) => ({
        id: asString(id),
        peername: typeof peername === 'string' ? peername : undefined,
        isRemoved: removed === true,
      })),
}
