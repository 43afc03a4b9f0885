import type { PinOwner } from '@cluster/interface'

/**
 * The name of the cluster's pins in Kubo. Kubo keeps only one pin per CID, and that pin has the name given in the most
 * recent pin request.
 */
export const NAME = 'ipfs-cluster'
/**
 * Name prefix for a cluster pin that replaces a user's direct pin. The name of the user's pin is appended to this
 * prefix, so that the user's pin can be restored when the cluster unpins the CID.
 */
const OVER_DIRECT = `${NAME}, over the direct pin `
/** Kubo's maximum pin name length, in bytes. */
const NAME_MAX = 255

export const nameOver = (direct: string): string =>
  // Truncating the name may split a multi-byte character. With `stream: true`, the decoder drops that partial
  // character.
  new TextDecoder().decode(Buffer.from(OVER_DIRECT + direct).subarray(0, NAME_MAX), { stream: true })

/** Returns the name of the user's direct pin that this pin replaced, if any. */
export const replacedDirectName = (name: string): string | undefined =>
  name.startsWith(OVER_DIRECT) ? name.slice(OVER_DIRECT.length) : undefined

export const ownerNamed = (name: string): PinOwner => {
  if (name === '') return 'unnamed'
  return name === NAME || replacedDirectName(name) !== undefined ? 'cluster' : 'user'
}

export const isNotPinned = (message: string): boolean => message.endsWith('not pinned')

/** Extracts the CIDs that Kubo's output reports as not pinned. */
export const notPinnedIn = (text: string): ReadonlySet<string> =>
  new Set(Array.from(text.matchAll(/path '(?:\/ipfs\/)?(\w+)' is not pinned/g), ([, cid = '']) => cid))
