import { dateOf, retentionOf, retentionText } from '@cluster/accounts/versions'
import {
  type AccessToken,
  type Account,
  type AccountRemoval,
  isIncompleteVersion,
  nanosOf,
  type PinRequest,
} from '@cluster/interface'
import type { WhoAmI } from '@cluster/rest-api/client'
import { countOf, humanBytes } from './human.ts'
import { sizeText } from './replicas.ts'
import { exactTime, localTime, utcTime } from './time.ts'

const timeText = (ms: number | undefined): string => (ms === undefined ? '\u221e' : utcTime(nanosOf(ms)))
const bytesText = (bytes: number): string => humanBytes(BigInt(bytes))
const limitText = (limit: number | undefined, text: (limit: number) => string = String): string =>
  limit === undefined ? 'unlimited' : text(limit)

export const accountText = ({ name, quota, usage, suspendedAt }: Account): string =>
  [
    name,
    `Pins: ${usage.pins} of ${limitText(quota.pins)}`,
    `Size: ${bytesText(usage.bytes)} of ${limitText(quota.bytes, bytesText)}`,
    `Max. replication: ${limitText(quota.replication)}`,
    `Max. rate: ${limitText(quota.rate, (rate) => `${rate}/s`)}`,
    ...(suspendedAt === undefined ? [] : [`SUSPENDED since ${timeText(suspendedAt)}`]),
  ].join(' | ')

export function accountDetailsText(account: Account): string {
  const { queued, pinning, pinned, failed } = account.usage
  return [
    accountText(account),
    `  > Requests: ${queued} queued, ${pinning} pinning, ${pinned} pinned, ${failed} failed`,
    `  > Created: ${timeText(account.createdAt)}`,
  ].join('\n')
}

export const whoAmIText = ({ user, account, scopes, token, areAccountsEnabled }: WhoAmI, nowMs: number): string =>
  [
    account === undefined ? `${user || 'anonymous'} | Administrator` : accountDetailsText(account),
    token === undefined ? `  > Scopes: ${scopes.join(',')}` : `  > Token: ${tokenText(token, nowMs)}`,
    ...(areAccountsEnabled ? [] : ['  > The cluster has no accounts']),
  ].join('\n')

export const removalText = (name: string, { operation, requests, tokens }: AccountRemoval): string =>
  `Removed ${name} with ${countOf(requests, 'pin request')}, and revoked ${countOf(tokens, 'token')}.\n` +
  `To restore the account and its requests, but not its tokens: ipfs-cluster-ctl undo ${operation}`

function tokenState({ maxBytes, lastUsedAt, revokedAt, expiresAt }: AccessToken, nowMs: number): string {
  if (maxBytes !== undefined && lastUsedAt !== undefined) return 'USED'
  if (revokedAt !== undefined) return 'REVOKED'
  return expiresAt !== undefined && expiresAt <= nowMs ? 'EXPIRED' : 'ACTIVE'
}

export function tokenText(token: AccessToken, nowMs: number): string {
  const { id, account, label, scopes, maxBytes, mayPublish, accessKeyId, createdAt, expiresAt } = token
  return [
    id,
    account,
    label,
    tokenState(token, nowMs),
    maxBytes === undefined
      ? `Scopes: ${scopes.join(',')}`
      : `Upload: up to ${bytesText(maxBytes)}${mayPublish ? ', may publish' : ''}`,
    `Exp: ${timeText(expiresAt)}`,
    `Created: ${timeText(createdAt)}`,
    ...(accessKeyId === undefined ? [] : [`S3 key: ${accessKeyId}`]),
  ].join(' | ')
}

/** A line of `tokens ls`. The API reports the last use of a token only in lists. */
export const listedTokenText = (token: AccessToken, nowMs: number): string =>
  [
    tokenText(token, nowMs),
    `Last used: ${token.lastUsedAt === undefined ? '-' : timeText(token.lastUsedAt)}`,
    ...(token.parent === undefined ? [] : [`Parent: ${token.parent}`]),
  ].join(' | ')

export function requestText(request: PinRequest): string {
  const { replicationFactorMin: min, replicationFactorMax: max, error, size, keep } = request
  return [
    request.id,
    request.account,
    request.cid,
    request.name,
    `${request.status.toUpperCase()}${error ? `: ${error}` : ''}`,
    `Repl. Factor: ${min === -1 ? '-1' : `${min}--${max}`}`,
    `Exp: ${request.expiresAt === undefined ? '\u221e' : localTime(request.expiresAt)}`,
    `Created: ${exactTime(dateOf(request))}`,
    ...(size === undefined ? [] : [sizeText(size)]),
    ...(keep === undefined ? [] : [`Keep: ${retentionText(retentionOf([request]))}`]),
    ...(request.isFinal ? ['Final: yes'] : []),
    ...(isIncompleteVersion(request) ? ['Incomplete: yes'] : []),
  ].join(' | ')
}
