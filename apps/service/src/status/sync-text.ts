import type { SyncStatus } from '@cluster/interface'

/** Says whether a crdt peer is synced, and if not, why. */
export const syncText = ({ state, heads, height, missingNodes }: SyncStatus): string =>
  ({
    synced: `synced at height ${height} with ${heads} ${heads === 1 ? 'head' : 'heads'}`,
    syncing: `not synced: still fetching ${Math.max(1, missingNodes)} or more nodes`,
    waiting: 'not synced: waiting to hear from a trusted peer',
  })[state]
