import type { PinFault, PinsetCheck } from '@cluster/interface'
import { jsonList, jsonString } from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asList, asNumber, asObject, asString } from './json-values.ts'

const encodeFault = ({ cid, name, why }: PinFault): string =>
  `{"cid":"${cid}","name":${jsonString(name)},"why":${jsonString(why)}}`
const decodeFault = (json: unknown): PinFault => {
  const { cid, name, why } = asObject(json)
  return { cid: asString(cid), name: asString(name), why: asString(why) }
}

const decodeNotChecked = (json: unknown): NonNullable<PinsetCheck['notChecked']> => {
  const { count, examples } = asObject(json)
  return { count: asNumber(count), examples: asList(examples).map(decodeFault) }
}

/** The result of comparing the pinset with the pins in the IPFS daemon of one peer. */
export const pinsetCheck: Codec<PinsetCheck> = {
  name: 'PinsetCheck',
  encode: ({ peer, peername, pins, pending, blocks, bytes, faults, more, notChecked, error }) =>
    `{"peer":"${peer}","peername":${jsonString(peername)},"pins":${pins},"pending":${pending}` +
    `,"blocks":${blocks},"bytes":${bytes},"faults":${jsonList(faults, encodeFault)},"more":${more}` +
    (notChecked === undefined
      ? ''
      : `,"not_checked":{"count":${notChecked.count},"examples":${jsonList(notChecked.examples, encodeFault)}}`) +
    `,"error":${jsonString(error)}}`,
  decode: (json) => {
    const o = asObject(json)
    return {
      peer: asString(o.peer),
      peername: asString(o.peername),
      pins: asNumber(o.pins),
      pending: asNumber(o.pending),
      blocks: asNumber(o.blocks),
      bytes: asNumber(o.bytes),
      faults: asList(o.faults).map(decodeFault),
      more: asNumber(o.more),
      ...(o.not_checked != null && { notChecked: decodeNotChecked(o.not_checked) }),
      error: asString(o.error),
    }
  },
}
