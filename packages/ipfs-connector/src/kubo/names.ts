import type { PinOwner } from '@cluster/interface'

/** The name of pins that the cluster makes in Kubo. Kubo has only one pin for a CID, with the name of the last request. */
export const NAME = 'ipfs-cluster'
/**
 * The start of the name of a pin that replaces a user's direct pin. The name of the user's pin follows, so that it can
 * be restored when the cluster unpins the CID.
 */
const OVER_DIRECT = `${NAME}, over the direct pin `
/** The most bytes that Kubo accepts. */
const NAME_MAX = 255

export const nameOver = (direct: string): string =>
  // With `stream`, a character that is cut at the end is left out.
  new TextDecoder().decode(Buffer.from(OVER_DIRECT + direct).subarray(0, NAME_MAX), { stream: true })

/** The name of the user's direct pin that was replaced. Undefined if there was none. */
export const directBelow = (name: string): string | undefined =>
  name.startsWith(OVER_DIRECT) ? name.slice(OVER_DIRECT.length) : undefined

export const ownerNamed = (name: string): PinOwner => {
  if (name === '') return 'unnamed'
  return name === NAME || directBelow(name) !== undefined ? 'cluster' : 'user'
}

export const isNotPinned = (message: string): boolean => message.endsWith('not pinned')

/** The CIDs of which Kubo says in a text that they have no pin. */
export const notPinnedIn = (text: string): ReadonlySet<string> =>
  new Set(Array.from(text.matchAll(/path '(?:\/ipfs\/)?(\w+)' is not pinned/g), ([, cid = '']) => cid))
