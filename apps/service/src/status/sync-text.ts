import type { PeerId, SyncStatus } from '@cluster/interface'

/** Says whether a crdt peer is synced, and if not, why. */
export const syncText = ({ state, heads, height, missingNodes }: SyncStatus): string =>
  ({
    synced: `synced at height ${height} with ${heads} ${heads === 1 ? 'head' : 'heads'}`,
    syncing: `not synced: still fetching ${Math.max(1, missingNodes)} or more nodes`,
    waiting: 'not synced: waiting to hear from a trusted peer',
  })[state]

export const DISTRUSTED_TEXT = 'the other peers do not trust this one, so its writes reach nobody'
export const MINORITY_TEXT = 'repairs and expiry wait, because most trusted peers are absent'

const LISTED_MAX = 10

/** Lists the first absent peers. `status --json` has all. */
export const peersText = (peers: readonly PeerId[]): string =>
  peers.slice(0, LISTED_MAX).join(', ') + (peers.length > LISTED_MAX ? ` and ${peers.length - LISTED_MAX} more` : '')
