/**
 * While the administrators pin this CID, they accept backups on IPFS nodes that serve strangers. It is an ordinary pin.
 * The CID inlines the name, and must never change.
 */
export const PUBLIC_BACKUPS = {
  cid: 'bafkqaftqovrgy2ldebrgcy3lovyhgidbnrwg653fmq',
  name: 'public backups allowed',
} as const

/** The value of `PinKey.savedFrom` on a pinned backup of the pinset. */
export const PINSET_BACKUP = 'pinset'
