import type { StateChange } from '../ports.ts'
import { asNumber, asObject, asString } from './json-values.ts'
import { storedPin } from './pin-json.ts'
import * as s from './schema.ts'

const encodeChange = (change: StateChange): string => {
  const head = `{"index":${change.index},"type":"${change.type}"`
  switch (change.type) {
    case 'pin':
      return `${head},"cid":"${change.pin.cid}","pin":${storedPin.encode(change.pin)}${change.isUpdate ? ',"update":true' : ''}}`
    case 'unpin':
      return `${head},"cid":"${change.cid}"}`
    case 'replaced':
      return `${head}}`
  }
}

const CHANGE = s.shape({
  index: s.doc(s.count, 'log index of the change'),
  type: s.doc(
    s.oneOf(['pin', 'unpin', 'replaced']),
    '`replaced` means that some changes are no longer available: the client must re-read the pinset',
  ),
  cid: s.optional(s.cid),
  pin: s.optional(storedPin),
  update: s.optional(s.boolean, "true if the CID was in the pinset before; never in an account's events"),
})

/** A change of the pinset. The codec is hand-written, because it runs for every write and every subscriber. */
export const stateChange = s.handWritten<StateChange>('Change', CHANGE, {
  encode: encodeChange,
  decode: (json) => {
    const o = asObject(json)
    const index = asNumber(o.index)
    if (o.type === 'pin')
      return { type: 'pin', index, pin: storedPin.decode(o.pin), ...(o.update === true && { isUpdate: true }) }
    // A change of an unknown type may have affected any pin, so it is decoded as `replaced`, which tells the client to
    // re-read the whole pinset.
    return o.type === 'unpin' ? { type: 'unpin', index, cid: asString(o.cid) } : { type: 'replaced', index }
  },
})
