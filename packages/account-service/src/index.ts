/**
 * A peer's accounts: tokens, quotas, each account's view, and the store of pin requests.
 *
 * @example
 * ```ts
 * import { AccountStore } from '@cluster/account-service'
 *
 * // Without an account log, as in crdt mode, only the built-in account exists.
 * const store = new AccountStore({
 *   consensus: { divergence: () => undefined },
 *   policy: { mayWrite: true },
 *   peerSet: { storagePeers: () => [] },
 *   capacity: { assertStateRoom() {} },
 * })
 * console.log(store.find('admin')?.name) // admin
 * console.log(store.find('alice')) // undefined
 * ```
 */

export { CredentialPolicy, type CredentialPolicyDeps, mayLearnOfAccounts } from './credential-policy.ts'
export type { AccountServiceDeps } from './deps.ts'
export { pinNeedsOf } from './pin-needs.ts'
export { AccountService } from './service.ts'
export { AccountStore } from './store.ts'
export type { AdminUpload, UploadOptions, UploadOwner } from './upload-owner.ts'
