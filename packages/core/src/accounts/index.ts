export { CredentialPolicy } from './credential-policy.ts'
export { AccountService } from './service.ts'
export { needsRoot } from './store.ts'
