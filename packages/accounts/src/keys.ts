/** The layout of the rows. README.md#rows lists them. */

import { hash } from 'node:crypto'
import type { CidText, RequestStatus, RowRange } from '@cluster/interface'
import { isListed, isPending, type StoredRequest, TIME_MAX } from './records.ts'

const hex = (value: number): string => value.toString(16).padStart(12, '0')
const digest = (text: string): string => hash('sha256', text.toWellFormed(), 'base64url').slice(0, 16)

/** Rows are ASCII, and the keys of objects must sort by their UTF-8 bytes. */
export const hexOfText = (text: string): string => Buffer.from(text).toString('hex')
/** Follows an object's key. It sorts before all digits, so that a key comes before those that it is a prefix of. */
export const KEY_END = '.'

/** The end of a request's keys. It sorts the newest request first. */
export const positionOf = (createdAt: number): string => hex(TIME_MAX - createdAt)
export const createdAtOf = (key: string): number => TIME_MAX - Number.parseInt(key.slice(-12), 16)

/** Each function returns a key or, if that ends with a space, the prefix of several. */
export const KEYS = {
  inUse: 'on',
  enabled: 'enabled',
  members: 'members',
  version: 'version',
  recounted: 'recounted',
  account: (name = ''): string => `a ${name}`,
  token: (id = ''): string => `t ${id}`,
  temporaryToken: (id = ''): string => `x ${id}`,
  temporaryTokensOf: (account: string): string => `d ${account} `,
  temporaryTokenCount: (account: string, root = ''): string => `f ${account} ${root}`,
  lastUse: (id: string): string => `l ${id}`,
  sizes: (account: string, cid: CidText): string => `b ${account} ${cid}`,
  usage: (account: string): string => `u ${account}`,
  requests: (account: string): string => `r ${account} `,
  entries: (account?: string): string => (account === undefined ? 'q ' : `q ${account} `),
  bucket: (account: string, bucket = ''): string => `k ${account} ${bucket}`,
  object: (account: string, bucket: string, key?: string): string =>
    `g ${account} ${bucket} ${key === undefined ? '' : hexOfText(key) + KEY_END}`,
  upload: (account: string, bucket: string, key?: string, id = ''): string =>
    `j ${account} ${bucket} ${key === undefined ? '' : hexOfText(key) + KEY_END + id}`,
  part: (account: string, upload: string, number?: number): string =>
    `y ${account} ${upload} ${number === undefined ? '' : hex(number)}`,
  id: (account: string, id: string): string => `i ${account} ${id}`,
  status: (account: string, status: RequestStatus): string => `s ${account} ${status} `,
  name: (account: string, name: string): string => `n ${account} ${digest(name.toLowerCase())} `,
  metadata: (account: string, key: string, value: string): string =>
    `m ${account} ${digest(JSON.stringify([key, value]))} `,
  cids: (account: string): string => `c ${account} `,
  cid: (account: string, cid: CidText): string => `c ${account} ${cid} `,
  pending: (account: string): string => `w ${account} `,
  expiry: (time?: number): string => (time === undefined ? 'e ' : `e ${hex(time)} `),
  needs: (cid: CidText): string => `p ${cid}`,
  versions: (account: string, name?: string): string => `v ${account} ${name === undefined ? '' : digest(name)}`,
  history: (account?: string, index?: number): string =>
    account === undefined ? 'h ' : `h ${account} ${index === undefined ? '' : hex(index)}`,
  operation: (operation: string, account?: string, index?: number): string =>
    `o ${operation} ${account === undefined ? '' : KEYS.history(account, index).slice(2)}`,
} as const

/** The account and log index in a key of `history` or `operation`. */
export function entryOfKey(key: string): { readonly account: string; readonly index: number } {
  const [account = '', index = ''] = key.split(' ').slice(-2)
  return { account, index: Number.parseInt(index, 16) }
}

export const rangeOf = (prefix: string): RowRange => ({ gt: prefix, lt: `${prefix}\x7f` })

/** Entries have a prefix of their own, so that a scan of an account's other requests does not read them. */
export const requestKey = ({ account, createdAt, entry }: StoredRequest): string =>
  (entry === undefined ? KEYS.requests : KEYS.entries)(account) + positionOf(createdAt)

/** The keys under which a request is indexed. Their values are empty. */
export function indexKeysOf(request: StoredRequest): readonly string[] {
  const { account, cid, name, status, metadata, expiresAt } = request
  const prefixes = isListed(request)
    ? [
        KEYS.status(account, status),
        KEYS.cid(account, cid),
        ...(name === '' ? [] : [KEYS.name(account, name)]),
        ...Object.entries(metadata).map(([key, value]) => KEYS.metadata(account, key, value)),
      ]
    : []
  if (isPending(request)) prefixes.push(KEYS.pending(account))
  if (expiresAt !== undefined) prefixes.push(`${KEYS.expiry(expiresAt)}${account} `)
  const position = positionOf(request.createdAt)
  return prefixes.map((prefix) => prefix + position)
}

/** The keys under a prefix whose requests were created strictly between two times. */
export function timeRange(
  prefix: string,
  { before, after }: { readonly before?: number | undefined; readonly after?: number | undefined },
): RowRange {
  const { gt, lt } = rangeOf(prefix)
  const keyAt = (time: number) => (time < 0 ? lt : time > TIME_MAX ? gt : prefix + positionOf(time))
  return {
    gt: before === undefined ? gt : keyAt(Math.ceil(before)),
    lt: after === undefined ? lt : keyAt(Math.floor(after)),
  }
}

const ACCESS_PREFIXES = [KEYS.enabled, KEYS.version, KEYS.account(), KEYS.token(), KEYS.temporaryToken()]

/** Classifies a written row for listeners. `access` is anything that decides whether a client is let in. */
export function subjectOfKey(key: string): 'request' | 'entry' | 'access' | undefined {
  if (key.startsWith(KEYS.entries())) return 'entry'
  if (key.startsWith('r ')) return 'request'
  return ACCESS_PREFIXES.some((prefix) => key.startsWith(prefix)) ? 'access' : undefined
}
