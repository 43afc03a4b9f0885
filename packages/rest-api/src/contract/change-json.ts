import type { StateChange } from '@cluster/interface'
import type { Codec } from './codec.ts'
import { asNumber, asObject, asString } from './json-values.ts'
import { storedPin } from './pin-json.ts'

const encodeChange = (change: StateChange): string => {
  const head = `{"index":${change.index},"type":"${change.type}"`
  switch (change.type) {
    case 'pin':
      return `${head},"cid":"${change.pin.cid}","pin":${storedPin.encode(change.pin)}}`
    case 'unpin':
      return `${head},"cid":"${change.cid}"}`
    case 'replaced':
      return `${head}}`
  }
}

/** A change of the pinset. */
export const stateChange: Codec<StateChange> = {
  name: 'Change',
  encode: encodeChange,
  decode: (json) => {
    const o = asObject(json)
    const index = asNumber(o.index)
    if (o.type === 'pin') return { type: 'pin', index, pin: storedPin.decode(o.pin) }
    // A change of an unknown type may have affected any pin, so it is decoded as `replaced`, which tells the client to
    // re-read the whole pinset.
    return o.type === 'unpin' ? { type: 'unpin', index, cid: asString(o.cid) } : { type: 'replaced', index }
  },
}
