/** What one copy of the pinset says about access. It leaves out the ordinary pins, of which there may be millions. */

import type { AccountRecord, RequestRecord, TokenRecord } from '@cluster/accounts'
import { type CidText, isRecord, millisOf, type Pin, pinMarks } from '@cluster/interface'
import { showsUse } from '../bulk/lost-links.ts'
import type { Line, Lines } from './copies.ts'

/** Pins are sorted by their CIDs, so the first ones are a random sample. */
const WRITES_MAX = 50_000

export const shareKeyOf = (claim: Pin | RequestRecord): string =>
  'id' in claim ? `${claim.account} ${claim.id}` : claim.cid

/** For a version, or for the metadata of a site. */
export const nameKeyOf = ({ account, name }: { account?: string; name?: string }): string => `${account} ${name}`

export interface Digest {
  readonly accounts: Map<string, AccountRecord>
  readonly tokens: Map<string, TokenRecord>
  /** The shared pins and requests, by `shareKeyOf`. */
  readonly shares: Map<string, Pin | RequestRecord>
  /** Sites, takedowns and settings. */
  readonly records: Map<CidText, Pin>
  /** The CIDs of each named pin, by `nameKeyOf`. */
  readonly versions: Map<string, CidText[]>
  /** Identifies some of the writes that have led to this copy. */
  readonly writes: Set<string>
  /** Whether the copy has one of the writes that `digestOf` was given. */
  hasCommonWrite: boolean
  /** The copy is at least as new as this. */
  lastWriteMs: number
}

/** A restore keeps the identity and the time of a write, and no unrelated cluster has the same. */
function writeOf(line: Line): readonly [identity: string, ms: number] {
  if ('account' in line) return [line.account.name, line.account.createdAt]
  if ('token' in line) return [line.token.id, line.token.createdAt]
  if ('request' in line) return [shareKeyOf(line.request), line.request.createdAt]
  return [line.pin.cid, millisOf(line.pin.timestamp ?? 0n)]
}

/** In an export, a later line supersedes an earlier one. */
function add({ accounts, tokens, shares, records, versions }: Digest, line: Line): void {
  if ('account' in line) return void accounts.set(line.account.name, line.account)
  if ('token' in line) return void tokens.set(line.token.id, line.token)
  const claim = 'pin' in line ? line.pin : line.request
  if (pinMarks(claim).published === undefined) shares.delete(shareKeyOf(claim))
  else shares.set(shareKeyOf(claim), claim)
  if ('pin' in line && isRecord(line.pin)) records.set(claim.cid, line.pin)
  if (!('request' in line) || line.request.keep === undefined || line.error !== undefined) return
  const name = nameKeyOf(line.request)
  versions.set(name, [...(versions.get(name) ?? []), claim.cid])
}

export async function digestOf(lines: Lines, others?: Digest['writes']): Promise<Digest> {
  const digest: Digest = {
    accounts: new Map(),
    tokens: new Map(),
    shares: new Map(),
    records: new Map(),
    versions: new Map(),
    writes: new Set(),
    hasCommonWrite: false,
    lastWriteMs: 0,
  }
  for await (const chunk of lines)
    for (const line of chunk) {
      add(digest, line)
      if ('pin' in line && !showsUse(line.pin)) continue
      const [identity, ms] = writeOf(line)
      digest.lastWriteMs = Math.max(digest.lastWriteMs, ms)
      if (others !== undefined) digest.hasCommonWrite ||= others.has(`${identity} ${ms}`)
      else if (digest.writes.size < WRITES_MAX) digest.writes.add(`${identity} ${ms}`)
    }
  return digest
}
