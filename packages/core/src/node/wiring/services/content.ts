import { Reclaimer } from '@cluster/replica'
import type { GcDeps } from '../../../content/gc.ts'
import { type AddDeps, collectUnattended, type FilesDeps } from '../../../content/index.ts'
import type { RepoStatDeps } from '../../../content/repo-stat.ts'
import type { VerifyDeps } from '../../../holdings/verify.ts'
import { downloadHolds, lostPins, UnconfirmedPins, wholeShards } from '../../../holds/index.ts'
import type { ServiceInputs } from './inputs.ts'

export interface ContentParts {
  readonly addDeps: AddDeps
  readonly filesDeps: FilesDeps
  readonly verifyDeps: VerifyDeps
  readonly repoStatDeps: RepoStatDeps
}

export interface CollectionParts {
  readonly gcDeps: GcDeps
  readonly reclaimer: Reclaimer
}

/** The dependencies of the functions that add, read and verify content. */
export function wireContent(
  inputs: ServiceInputs,
  { pins, placement }: Pick<AddDeps, 'pins' | 'placement'>,
): ContentParts {
  const { self, clock, random, remote, isConnected, logger, consensus } = inputs.common
  const { peerSet, pinset, gatedPinset, policy, failureLog } = inputs.common
  const { capacity } = inputs.capacity
  const { adminStates, identity, monitor, peerNames } = inputs.membership
  const { reader, downloads, sender, gatedTracker, checker, watchedIpfs } = inputs.storage
  const { holdings } = inputs.replication
  return {
    addDeps: {
      self,
      state: gatedPinset,
      policy,
      consensus,
      peerSet,
      capacity,
      adminStates,
      monitor,
      peerNames,
      isConnected,
      sender,
      reader,
      pins,
      placement,
      holdings,
      remote,
      clock,
      logger,
    },
    filesDeps: { pinset, ipfs: watchedIpfs, reader, downloads, clock, freesChunks: inputs.ports.freesChunks },
    verifyDeps: {
      self,
      consensus,
      state: gatedPinset,
      ipfs: watchedIpfs,
      tracker: gatedTracker,
      policy,
      peerSet,
      identity,
      peerNames,
      checker,
      holdings,
      remote,
      random,
      clock,
    },
    repoStatDeps: { self, ipfs: watchedIpfs, peerSet, remote, failureLog, clock },
  }
}

/** Garbage collection, on request and unattended. */
export function wireCollection(inputs: ServiceInputs, pins: GcDeps['pins']): CollectionParts {
  const { ports } = inputs
  const { self, clock, remote, logger, consensus, history, peerSet, gatedPinset, policy, needs } = inputs.common
  const { autoGc, capacity, removal } = inputs.capacity
  const { identity, monitor, peerNames } = inputs.membership
  const { holds, ledger, blockStore, reader, gatedTracker, adoption, checker, watchedIpfs } = inputs.storage
  const { holdings } = inputs.replication
  const sourceDeps = { self, state: gatedPinset, ipfs: watchedIpfs, ledger, checker, needs, holdings, history }
  const unconfirmed = new UnconfirmedPins(sourceDeps)
  if (policy.confirmsBeforeDeleting) holds.register(unconfirmed)
  holds.register(lostPins({ ...sourceDeps, orphans: adoption }))
  holds.register(wholeShards(sourceDeps))
  const { others, isConnected } = inputs.common
  const members = { self, peerSet, monitor, others, isConnected, policy, remote }
  holds.register(downloadHolds({ ...members, downloads: inputs.storage.downloads, ipfs: watchedIpfs, autoGc, clock }))
  if (autoGc !== undefined) holds.register(autoGc)
  const gcDeps: GcDeps = {
    self,
    state: gatedPinset,
    ipfs: { ...watchedIpfs, repoGc: removal.repoGc },
    tracker: gatedTracker,
    store: blockStore,
    holds,
    policy,
    consensus,
    peerSet,
    history,
    capacity,
    autoGc,
    identity,
    peerNames,
    reader,
    checker,
    pins,
    remote,
    clock,
    logger,
  }
  const reclaimer = new Reclaimer({
    capacity,
    autoGc,
    content: {
      collectUnattended: (options) => collectUnattended(gcDeps, options),
      isAnyCollectable: (kept, options) => unconfirmed.isAnyReleased(kept, options),
    },
    pending: ports.pendingCollection,
    workers: ports.workers,
    clock,
    logger: ports.logger.child('diskinfo'),
  })
  return { gcDeps, reclaimer }
}
