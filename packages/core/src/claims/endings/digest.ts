/** What one copy of the pinset says about access. It leaves out the ordinary pins, of which there may be millions. */

import type { AccountRecord, RequestRecord, TokenRecord } from '@cluster/accounts'
import { type CidText, isRecord, millisOf, type Pin, pinMarks } from '@cluster/interface'
import { ownPins } from '@cluster/peer-kit'
import { showsUse } from '../bulk/lost-links.ts'
import type { Line, Lines } from './copies.ts'

/** A digest keeps at least this many of the latest writes. */
const WRITES_MAX = 50_000

export const shareKeyOf = (claim: Pin | RequestRecord): string =>
  'id' in claim ? `${claim.account} ${claim.id}` : claim.cid

/** The key of a named pin. The argument is one of its versions, or the metadata of a site. */
export const nameKeyOf = ({ account, name }: { account?: string; name?: string }): string => `${account} ${name}`

export interface Digest {
  readonly accounts: Map<string, AccountRecord>
  readonly tokens: Map<string, TokenRecord>
  /** The shared pins and requests, by `shareKeyOf`. */
  readonly shares: Map<string, Pin | RequestRecord>
  /** Sites, takedowns and settings. */
  readonly records: Map<CidText, Pin>
  /** The versions of each named pin, by `nameKeyOf`. */
  readonly versions: Map<string, RequestRecord[]>
  /** The times of the latest writes, by their identities. Only the digest of the file has them. */
  writes: Map<string, number>
  lastWriteMs: number
}

/** What the copies of one log show that it has had of a file. */
export class Overlap {
  readonly #file: Digest
  /** The keys of the file's shares, records and versions that the log has had, in any form. */
  readonly #keys = new Set<string>()
  readonly #versionKeys: ReadonlySet<string>
  #lastCommonMs = Number.NEGATIVE_INFINITY

  constructor(file: Digest) {
    this.#file = file
    this.#versionKeys = new Set(file.versions.values().flatMap((versions) => versions.map(shareKeyOf)))
  }

  /** Whether the log has had any pin or account of the file. A peer that has started empty after a loss has not. */
  get isRelated(): boolean {
    return this.#lastCommonMs >= 0
  }

  /** A log that has had one write of the file has had the earlier ones too. */
  includes(claim: Pin | RequestRecord): boolean {
    return this.#keys.has(shareKeyOf(claim)) || this.#lastCommonMs >= writtenAt(claim)
  }

  add(line: Line): void {
    const { shares, records, writes } = this.#file
    const claim = 'pin' in line ? ownPins([line.pin])[0] : 'request' in line ? line.request : undefined
    const key = claim && shareKeyOf(claim)
    if (key !== undefined && (shares.has(key) || records.has(key) || this.#versionKeys.has(key))) this.#keys.add(key)
    // A restore carries records and revoked tokens over from other copies, without the writes that came before them.
    if ('pin' in line ? isRecord(line.pin) : 'token' in line && line.token.revokedAt !== undefined) return
    const ms = writes.get(writeOf(line).identity)
    if (ms !== undefined) this.#lastCommonMs = Math.max(this.#lastCommonMs, ms)
  }
}

export const writtenAt = (claim: Pin | RequestRecord): number =>
  'id' in claim ? claim.createdAt : millisOf(claim.timestamp ?? 0n)

/** A restore keeps the key and the time of a write, and no unrelated cluster has the same. */
function writeOf(line: Line): { readonly identity: string; readonly ms: number } {
  const at = (key: string, ms: number) => ({ identity: `${key} ${ms}`, ms })
  if ('account' in line) return at(line.account.name, line.account.createdAt)
  if ('token' in line) return at(line.token.id, line.token.createdAt)
  const claim = 'pin' in line ? line.pin : line.request
  return at(shareKeyOf(claim), writtenAt(claim))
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
  versions.getOrInsert(nameKeyOf(line.request), []).push(line.request)
}

/** With `overlap`, the lines are those of a copy, and are added to it. Otherwise they are those of the file. */
export async function digestOf(lines: Lines, overlap?: Overlap): Promise<Digest> {
  const digest: Digest = {
    accounts: new Map(),
    tokens: new Map(),
    shares: new Map(),
    records: new Map(),
    versions: new Map(),
    writes: new Map(),
    lastWriteMs: 0,
  }
  for await (const chunk of lines) {
    for (const line of chunk) {
      add(digest, line)
      if ('pin' in line && !showsUse(line.pin)) continue
      const { identity, ms } = writeOf(line)
      digest.lastWriteMs = Math.max(digest.lastWriteMs, ms)
      if (overlap === undefined) digest.writes.set(identity, ms)
      else overlap.add(line)
    }
    if (digest.writes.size > 2 * WRITES_MAX)
      digest.writes = new Map([...digest.writes].sort(([, a], [, b]) => b - a).slice(0, WRITES_MAX))
  }
  return digest
}
