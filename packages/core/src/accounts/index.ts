export { CredentialPolicy, mayLearnOfAccounts } from './credential-policy.ts'
export { pinNeedsOf } from './pin-needs.ts'
export { AccountService } from './service.ts'
export { AccountStore, type AccountStoreDeps } from './store.ts'
