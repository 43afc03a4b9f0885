import { hasPinRecord, hasRoot } from './lookups.ts'
import type { Adapter } from './port.ts'

/** The node needs up to this many bytes to compact its index, and to migrate the blocks of a release before 1.1.0. */
const COMPACTION_BYTES = 100_000_000n

/** If the node cannot unpin, leases are not pinned, and nothing would notice that a block which an upload relies on is gone. */
const collectsConcurrently: Adapter['collectsConcurrently'] = (connector) =>
  connector.collectsConcurrently === true && !connector.keepsPins

/** A node in the peer's process. `base` says who can pin in it. */
export const embeddedAdapter = (base: Adapter): Adapter => ({
  ...base,
  isPrivate: () => true,
  // Nobody else unpins here, so a pin that is missing has been lost.
  holdsOrphan: hasRoot,
  acceptsAnyDag: () => true,
  stopsWithPeer: () => true,
  // Concurrent pins share their syncs.
  fetchesPinsTogether: () => true,
  // The node never collects unasked, so a short lease saves itself the synced writes of a pin.
  leaseProtection: (connector, lease) =>
    lease?.isShort && connector.canKeepBlocks ? 'keep' : base.leaseProtection(connector, lease),
  collectsConcurrently,
  pauseForCollection: async (connector, pinning, options) =>
    collectsConcurrently(connector) ? () => {} : base.pauseForCollection(connector, pinning, options),
  // The node keeps all that is left of its own pins, and knows whether a corrupt block has links.
  protectsRemains: hasPinRecord,
  workingSpace: (capacity) => (capacity / 2n < COMPACTION_BYTES ? capacity / 2n : COMPACTION_BYTES),
  diskAdvice: () => '',
})
