import type { AccessToken } from '@cluster/interface'

const MAX_ACTIVE = 100
const MAX_INACTIVE = 5

export const isUploadToken = (token: AccessToken): boolean => token.maxBytes !== undefined

export function statusOf(token: AccessToken, now: number) {
  if (isUploadToken(token) && token.lastUsedAt !== undefined) return 'used'
  if (token.revokedAt !== undefined) return 'revoked'
  return token.expiresAt !== undefined && token.expiresAt <= now ? 'expired' : 'active'
}

/**
 * Selects the rows of the token table, and counts the tokens that are left out. A busy site creates thousands of upload
 * tokens, so these come after the other tokens, which they would otherwise hide.
 */
export function tokenList(tokens: readonly AccessToken[], now: number) {
  const sorted = tokens.toSorted(
    (a, b) => Number(isUploadToken(a)) - Number(isUploadToken(b)) || b.createdAt - a.createdAt,
  )
  const active = sorted.filter((token) => statusOf(token, now) === 'active')
  const inactive = sorted.filter((token) => statusOf(token, now) !== 'active')
  return {
    listed: [...active.slice(0, MAX_ACTIVE), ...inactive.slice(0, MAX_INACTIVE)],
    moreActive: Math.max(0, active.length - MAX_ACTIVE),
    moreInactive: Math.max(0, inactive.length - MAX_INACTIVE),
  }
}
