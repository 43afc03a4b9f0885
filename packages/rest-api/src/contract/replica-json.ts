import {
  type BlockedPins,
  jsonList,
  jsonString,
  jsonStrings,
  type PeerCheck,
  type PinFault,
  type ReplicaCount,
  type ReplicaHealth,
  type Verdict,
} from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asBoolean, asList, asNumber, asObject, asString, asStrings, optionalField } from './json-values.ts'

export const replicaCount: Codec<ReplicaCount> = {
  name: 'ReplicaCount',
  encode: ({ confirmed, required }) => `{"confirmed":${confirmed},"required":${required}}`,
  decode: (json) => {
    const o = asObject(json)
    return { confirmed: asNumber(o.confirmed), required: asNumber(o.required) }
  },
}

export const replicaHealth: Codec<ReplicaHealth> = {
  name: 'ReplicaHealth',
  encode: ({ underReplicated, unavailable, degraded, misplaced }) =>
    JSON.stringify({ under_replicated: underReplicated, unavailable, degraded, misplaced }),
  decode: (json) => {
    const o = asObject(json)
    return {
      underReplicated: asNumber(o.under_replicated),
      unavailable: asNumber(o.unavailable),
      ...(o.degraded !== undefined && { degraded: asNumber(o.degraded) }),
      ...(o.misplaced !== undefined && { misplaced: asNumber(o.misplaced) }),
    }
  },
}

const encodeExample = ({ cid, name, why }: PinFault): string =>
  `{"cid":"${cid}","name":${jsonString(name)},"why":${jsonString(why)}}`
const decodeExample = (json: unknown): PinFault => {
  const { cid, name, why } = asObject(json)
  return { cid: asString(cid), name: asString(name), why: asString(why) }
}

export const blockedPins: Codec<BlockedPins> = {
  name: 'BlockedPins',
  encode: ({ count, examples }) => `{"count":${count},"examples":${jsonList(examples, encodeExample)}}`,
  decode: (json) => {
    const o = asObject(json)
    return { count: asNumber(o.count), examples: asList(o.examples).map(decodeExample) }
  },
}

const encodeVerdict = ({ isSafe, reasons, pins }: Verdict): string =>
  `{"safe":${isSafe},"reasons":${jsonStrings(reasons)},"pins":${blockedPins.encode(pins)}}`
const decodeVerdict = (json: unknown): Verdict => {
  const o = asObject(json)
  return { isSafe: asBoolean(o.safe), reasons: asStrings(o.reasons), pins: blockedPins.decode(o.pins ?? {}) }
}

/** Whether a peer can be stopped, and whether its disk can be wiped. */
export const peerCheck: Codec<PeerCheck> = {
  name: 'PeerCheck',
  encode: ({ peer, stop, wipe, reading }) =>
    `{"peer":"${peer}","stop":${encodeVerdict(stop)},"wipe":${encodeVerdict(wipe)}${optionalField('reading', reading, String)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      peer: asString(o.peer),
      stop: decodeVerdict(o.stop),
      wipe: decodeVerdict(o.wipe),
      ...(o.reading !== undefined && { reading: asNumber(o.reading) }),
    }
  },
}
