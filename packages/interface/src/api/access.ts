import type { Scope } from '../accounts.ts'

/** Selects the account in which an administrator acts. */
export const ACCOUNT_HEADER = 'x-cluster-account'

/**
 * Who may call a route: everybody (`open`), anybody with valid credentials (`any`), or a token with the given scopes.
 * Administrators may call all of those. `upload` is for upload tokens alone, which can call nothing else.
 */
export type Access = 'open' | 'any' | 'upload' | Scope | 'pin and unpin' | 'pin or unpin'

/** Returns a scope that a route needs but that is not among `scopes`, if there is one. */
export function missingScope(access: Access, scopes: readonly Scope[]): Scope | undefined {
  if (access === 'open' || access === 'any' || access === 'upload' || scopes.includes('admin')) return undefined
  if (access === 'pin or unpin') return scopes.includes('unpin') ? undefined : missingScope('pin', scopes)
  if (access === 'pin and unpin') return missingScope('pin', scopes) ?? missingScope('unpin', scopes)
  return scopes.includes(access) ? undefined : access
}
