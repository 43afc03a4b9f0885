import { refuseValue } from '@cluster/interface/settings'
import { typedPeerId } from '@cluster/peerstore'
import * as z from 'zod'

/** Schema for a peer ID in service.json. */
export const peerIdKey = z.codec(z.string(), z.string(), {
  decode: (text, ctx) => {
    try {
      return typedPeerId(text)
    } catch {
      return refuseValue(ctx, 'is neither a peer id (12D3KooW…, Qm…) nor a multiaddress that ends in /p2p/ID')
    }
  },
  encode: (id) => id,
})
