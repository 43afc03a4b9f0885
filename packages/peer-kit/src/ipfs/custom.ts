import { isRootPinned } from './lookups.ts'
import type { Adapter } from './port.ts'

const OTHER_DISK_ADVICE =
  '; if Kubo keeps its blocks on another disk, name that in ipfs_connector.ipfshttp.blocks_disk, or set it to "none"'

/**
 * A user's connector: a node in another process, in which only the cluster creates pins. The other adapters start from
 * this one, so a connector that wraps or extends one of ours is still asked what it supports.
 */
export const customAdapter: Adapter = {
  namedPins: (connector, options) =>
    connector.namedPins?.(options) ?? connector.pinLs({ ...options, includesSuspect: true }),
  mayHaveUnnamedPins: () => false,
  isPrivate: () => false,
  // An orphan without a pin is one that the operator has removed.
  holdsOrphan: isRootPinned,
  acceptsAnyDag: () => false,
  stopsWithPeer: () => false,
  fetchesPinsTogether: (connector) => connector.pinLocal !== undefined,
  // A daemon fetches a batch for about what importing it costs, which saves both peers the transfer.
  leaseProtection(connector) {
    if (!connector.keepsPins || connector.unpinTemporary !== undefined) return 'pin'
    return connector.canKeepBlocks ? 'keep' : 'none'
  },
  async awaitCollectable(connector, pinning, options) {
    if (connector.pinsHoldUpGc) await pinning.awaitRunning('pins', options)
  },
  collectsConcurrently: () => false,
  pauseForCollection: (connector, pinning, options) => pinning.pause({ untilIdle: connector.pinsHoldUpGc, ...options }),
  protectsRemains: async () => false,
  spaceLimit: (_, { free }) => free,
  workingSpace: () => 0n,
  diskAdvice: (connector) => (connector.freeBytes === undefined ? '' : OTHER_DISK_ADVICE),
}
