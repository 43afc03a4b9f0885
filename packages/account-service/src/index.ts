/**
 * A part of `@cluster/core`: the accounts of a running peer. `AccountService` checks tokens, serves each account's view
 * of the API, and turns its calls into commands for the state machine, which is `@cluster/accounts`.
 */

export { CredentialPolicy, type CredentialPolicyDeps, mayLearnOfAccounts } from './credential-policy.ts'
export type { AccountServiceDeps } from './deps.ts'
export { pinNeedsOf } from './pin-needs.ts'
export { AccountService } from './service.ts'
export { AccountStore } from './store.ts'
export type { AdminUpload, UploadOptions, UploadOwner } from './upload-owner.ts'
