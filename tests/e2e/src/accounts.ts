import type { Scope } from '@cluster/interface'
import { createClient, type RestClient } from '@cluster/rest-api/client'
import type { Peer } from './peer.ts'

export const ADMIN = { user: 'alice', password: 'secret' }
/** The settings that make ADMIN an administrator of a peer. */
export const WITH_ADMIN = {
  'api.restapi.basic_auth_credentials': { [ADMIN.user]: ADMIN.password },
  'api.pinsvcapi.basic_auth_credentials': { [ADMIN.user]: ADMIN.password },
}
export const ACCOUNT_SCOPES: readonly Scope[] = ['read', 'pin', 'unpin', 'add']

export const adminOf = (peer: Peer, account?: string): RestClient =>
  createClient({ host: peer.restUrl, auth: ADMIN, account })

/** Creates an account, and returns a token with every scope but `admin`. */
export async function newAccount(peer: Peer, account: string): Promise<string> {
  await adminOf(peer).createAccount(account)
  return (await adminOf(peer).createToken({ account, scopes: ACCOUNT_SCOPES })).token
}
