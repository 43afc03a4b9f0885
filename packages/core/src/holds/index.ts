/**
 * Every path on which a peer makes its IPFS node give up content. No other directory of core calls `unpin` or `repoGc`,
 * except that `replica/src/blocks/store` unpins the nodes of its leases, and `replica/src/capacity/write-watch.ts` its own probe.
 *
 * 1. `ReplicaRetention.unpin` removes the IPFS pin of a replica. It waits for a synced pinset, and then acts only if
 *    `whyRetained` has no reason. The tracker calls it after a pinset change, a comparison, or the end of a grace period.
 * 2. `ReplicaRetention.dropRecursive` removes a recursive IPFS pin whose CID is now pinned directly, and keeps its root.
 * 3. `Leases.release` in `replica/src/blocks/store` ends the protection of an upload: once its pin has taken over, when it has failed,
 *    or after a day if it can be resumed. A forced collection and a full disk end the leases of interrupted uploads.
 *    The nodes with which Kubo protects blocks during 2 and 4 have leases too.
 * 4. `collectBlocks` deletes unpinned blocks, for `ipfs gc`, the proxy's `repo/gc` and the `Reclaimer`. It keeps those of pins
 *    without a confirmed replica, unless it is forced, or the disk is full with a download that was never complete.
 *    It also keeps those of orphans and of content in its grace period, if IPFS has lost their pins.
 *    Even a forced one keeps a whole shard that is allocated here, which Kubo may be unable to pin yet.
 *    With `auto_gc`, what paths 1 to 3 give up has a grace period, during which the reclaimer's collections spare it.
 *
 * A crdt follower confirms no other replicas in 1 and 4 (`confirmsBeforeDeleting`). Paths 1 and 2 touch only pins that
 * the `Ledger` owns. Besides the tracker, `storage/adoption/` records pins there: those of Go peers and of an earlier membership.
 *
 * Paths 1 and 2 follow the pinset. Apart from users' unpins, bulk changes, restores and undos, it gives up a replica here:
 * - `claims/expiry/expiry.ts` and `account-service/src/leader/cleanup.ts`: a pin or a request has expired for a majority of clocks.
 * - `claims/replacement.ts` and `account-service/src/leader/observe.ts`: its replacement, or enough newer versions, are replicated.
 * - `account-service/src/leader/observe.ts`: a request that was never pinned exceeds its quota, or cannot be decoded.
 * - `services/pins/shards/`: no root and no running add needs a shard any more.
 * - `placement/reconciler/runner.ts`: a pin is reallocated, once `ReplicaGuard` has confirmed its other replicas.
 *
 * None of this restrains commands that reach Kubo directly, such as its own collector, or a `block/rm` that an
 * administrator sends through the proxy. The connectors remove nothing unasked.
 */

export { AutoGc } from './auto-gc.ts'
export { type CollectDeps, type CollectOptions, collectBlocks } from './collect.ts'
export { hasContentToHandOver, ReplicaRetention } from './replicas.ts'
export { isAnyCollectable } from './unconfirmed-blocks.ts'
