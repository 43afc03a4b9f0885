/** The kinds of event that a simulation counts. The tests require each kind to occur at least once. */
export const COUNTERS = [
  // Commands that succeeded.
  ...(['add', 'pinLocal', 'pinUnretrievable', 'unpin', 'setFactors', 'drain', 'undrain', 'maintenance'] as const),
  ...(['remove', 'forceRemove', 'peerRemove', 'rebalance', 'recover', 'gc', 'verify', 'check'] as const),
  ...(['backup', 'rename', 'restore', 'restoreRemove', 'mirror', 'undo', 'purge'] as const),
  ...(['createAccount', 'setQuota', 'removeAccount', 'undoAccount', 'accountAdd', 'accountPin', 'setName'] as const),
  ...(['createRequest', 'replaceRequest', 'removeRequest', 'accountUnpin', 'accountBulk', 'accountUndo'] as const),
  ...(['plainAdd', 'localAdd', 'carAdd', 'shardedAdd', 'incrementalAdd', 'resumedAdd', 'forcedGc', 'ownGc'] as const),
  // Other operator actions.
  ...(['interruptions', 'repeats', 'joins', 'deadRemovals', 'doubleRemovals', 'checkedStops', 'checkedWipes'] as const),
  ...(['rerunRemovals', 'rerunRebalances', 'refusedRemovals', 'retirements', 'laggingAdd'] as const),
  // Kinds of run.
  ...(['crdtRuns', 'runsWithDomains'] as const),
  // Faults.
  ...(['crashes', 'restarts', 'deaths', 'partitions', 'outages', 'fillUps', 'badBlocks', 'destroyedDisks'] as const),
  ...(['brokenLinks', 'oneWayLinks', 'readOnlyDisks', 'lostBlocks'] as const),
  // Actions of the cluster.
  ...(['starts', 'transfers', 'ipfsPins', 'ipfsUnpins', 'collections', 'pinTimeouts', 'noSpaceErrors'] as const),
  ...(['detectedDamage', 'repairedBlocks', 'removedPeers', 'announcedLosses', 'stuckMoves', 'unsafeChecks'] as const),
  ...(['readOnlyErrors', 'heldRepairs', 'leaseNodes'] as const),
  ...(['pinnedRequests', 'expiredRequests', 'releasedRequests', 'retiredReplacements', 'retiredVersions'] as const),
  // Invariant checks.
  ...(['checkedDrops', 'checkedHandovers', 'audits', 'auditedUnderReplicated', 'auditedUnavailable'] as const),
  ...(['convergedPins', 'badInputs', 'cutLists', 'foreignInputs', 'checkedUndos', 'sharedPins'] as const),
  ...(['settledUnderFaults', 'settledPartitions', 'repairsUnderFaults', 'checkedSpreads', 'checkedMoves'] as const),
  ...(['collectionsWithoutReplica', 'sparedReplicas', 'freedReplicas'] as const),
] as const

export type Counter = (typeof COUNTERS)[number]
export type Counts = Map<Counter, number>
