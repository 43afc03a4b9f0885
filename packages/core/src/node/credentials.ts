import { CredentialPolicy, type CredentialPolicyDeps } from '@cluster/account-service'
import type { PeerAdapters } from './peer-adapters.ts'

/** The policy exists before the other parts, since a starting peer must already answer the members' calls for it. */
export const credentialPolicyOf = (
  options: Pick<PeerAdapters, 'requiresCredentials' | 'onCredentialsRequired' | 'onAccountsUpgrade'>,
  deps: Pick<CredentialPolicyDeps, 'self' | 'remote' | 'folder' | 'hasNewData' | 'clock'>,
): CredentialPolicy =>
  new CredentialPolicy({
    ...deps,
    requiresCredentials: options.requiresCredentials,
    onCredentialsRequired: options.onCredentialsRequired,
    onAccountsUpgrade: options.onAccountsUpgrade,
  })
