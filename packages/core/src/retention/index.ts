/**
 * Everything that makes this peer's IPFS node give up content. No other directory calls `unpin` or `repoGc`, except
 * that `capacity/write-watch.ts` unpins its own probe.
 *
 * | what is removed | when | rules |
 * | --- | --- | --- |
 * | the IPFS pin of a replica | its CID has left the pinset, or is allocated to other peers | `Replicas.whyRetained` |
 * | a recursive IPFS pin, but not its root block | the CID's pin has become direct | `Replicas.dropRecursive` |
 * | the temporary pin of an upload or a collection | its content is pinned, or the upload has failed | `TemporaryPins` |
 * | all unpinned blocks | `ipfs gc`, the proxy's `repo/gc`, or a full disk | `collectBlocks` |
 *
 * The first two follow the pinset. Pins leave it through `pins/` and `accounts/`, and `placement/` reallocates them.
 */

export { type CollectDeps, type CollectOptions, collectBlocks } from './collect.ts'
export { hasContentToHandOver, Replicas, type ReplicasDeps } from './replicas.ts'
export { TemporaryPins } from './temporary-pins.ts'
