import { refuseValue } from '@cluster/interface/settings'
import { dialablePeerId } from '@cluster/peerstore'
import { multiaddr } from '@multiformats/multiaddr'
import * as z from 'zod'

/** Parses a peer ID, or extracts it from the end of a multiaddress. */
export const typedPeerId = (written: string): string => {
  const text = written.trim()
  const id = text.startsWith('/')
    ? multiaddr(text)
        .getComponents()
        .findLast((component) => component.name === 'p2p')?.value
    : text
  if (id === undefined) throw new Error('the multiaddress has no /p2p/ID at its end')
  return dialablePeerId(id)
}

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
