import type { Credentials } from '@cluster/rest-api/client'
import { ClientError } from './client-error.ts'

/** The two ways to authenticate, and the environment variable of each. They count as one setting. */
export const CREDENTIAL_VARIABLES = { 'basic-auth': 'CLUSTER_CREDENTIALS', token: 'IPFS_CLUSTER_TOKEN' } as const

export type CredentialFlags = { readonly [Name in keyof typeof CREDENTIAL_VARIABLES]?: string | undefined }

/** Throws ClientError if there is both a password and a token, since they may have very different rights. */
export function credentialsOf({ 'basic-auth': login = '', token = '' }: CredentialFlags): Credentials | undefined {
  if (login !== '' && token !== '')
    throw new ClientError(
      '',
      'both a password (--basic-auth, CLUSTER_CREDENTIALS) and a token (--token, IPFS_CLUSTER_TOKEN) are set. Fix: remove one',
    )
  if (token !== '') return { token: token.trim() }
  const [user = '', ...password] = login.split(':')
  return user === '' ? undefined : { user, password: password.join(':') }
}
