/** What a run can exercise. The tests require that each of these happens. */
export const COUNTERS = [
  // Commands that ended without an error.
  ...(['add', 'pinLocal', 'pinUnretrievable', 'unpin', 'setFactors', 'drain', 'undrain', 'maintenance'] as const),
  ...(['remove', 'forceRemove', 'peerRemove', 'rebalance', 'recover', 'gc', 'verify', 'check'] as const),
  ...(['backup', 'rename', 'restore', 'restoreRemove', 'mirror', 'undo', 'purge'] as const),
  // What else the operator did.
  ...(['interruptions', 'repeats', 'joins', 'deadRemovals', 'doubleRemovals', 'checkedStops', 'checkedWipes'] as const),
  // Faults.
  ...(['crashes', 'restarts', 'deaths', 'partitions', 'outages', 'fillUps', 'badBlocks', 'destroyedDisks'] as const),
  // What the cluster did.
  ...(['starts', 'transfers', 'ipfsPins', 'ipfsUnpins', 'collections', 'pinTimeouts', 'noSpaceErrors'] as const),
  ...(['detectedDamage', 'repairedBlocks', 'removedPeers', 'announcedLosses', 'stuckMoves', 'unsafeChecks'] as const),
  // What the invariants were checked on.
  ...(['checkedDrops', 'checkedHandovers', 'audits', 'auditedUnderReplicated', 'auditedUnavailable'] as const),
  ...(['convergedPins', 'badInputs', 'cutLists', 'foreignInputs', 'checkedUndos'] as const),
] as const

export type Counter = (typeof COUNTERS)[number]
export type Counts = Map<Counter, number>
