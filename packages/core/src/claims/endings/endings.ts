/**
 * The filter through which `restore`, `state restore` and `state import` pass a file, so that it revives nothing that
 * the peer knows to have ended (docs/reference/backups.md#what-stays-ended).
 */

import type { AccountRecord, RequestRecord, TokenRecord } from '@cluster/accounts'
import { ADMIN_ACCOUNT, type CidText, isPointInLog, isRecord, kindOf, type Pin, pinMarks } from '@cluster/interface'
import { withLinkOf } from '@cluster/peer-kit'
import type { Line } from './copies.ts'
import { nameKeyOf, shareKeyOf } from './digest.ts'
import type { RestoredFile, Witness } from './witnesses.ts'

/** A point in which the result differs from the file. */
export interface Ending {
  readonly kind: 'token' | 'suspension' | 'account' | 'link'
  /** The ID of the token, the name of the account, or the CID of the link. */
  readonly subject: string
  readonly text: string
  /** Whether the state of the running peer has it already. */
  readonly isInForce: boolean
}

const isTakedown = (pin: Pin): boolean => ['takedown', 'denylist'].includes(kindOf(pin))
const servedName = (pin: Pin | undefined) => (pin && kindOf(pin) === 'site' ? pin.metadata.name : undefined)

/** What is left of a site that is removed: an account keeps the host that it was given. */
function grantOf(site: Pin): Pin | undefined {
  const { name: _, ...metadata } = site.metadata
  const isGranted = metadata.account !== ADMIN_ACCOUNT && pinMarks(site).recordKey?.startsWith('host ')
  return isGranted ? { ...site, metadata } : undefined
}

export class Endings {
  readonly list: Ending[] = []
  readonly #file: RestoredFile
  /** The revoked tokens, by ID. */
  readonly #revoked = new Map<string, TokenRecord>()
  readonly #suspendedAt = new Map<string, number>()
  /** A removed account gets its content back, since the file may be its only record, but none of its access. */
  readonly #removed = new Set<string>()
  #shares: RestoredFile['shares']
  #records: RestoredFile['records']

  /** In a merge, the file may be from the other side of a split brain, whose log has the same ID but other entries. */
  constructor(file: RestoredFile, witnesses: readonly Witness[], { merges = false } = {}) {
    this.#file = file
    this.#shares = file.shares
    this.#records = new Map(file.records)
    // A revocation is final, so the age of its witness does not matter.
    for (const witness of witnesses) this.#learnRevocations(witness)
    const newer = witnesses.filter(({ isNewer, copy }) => isNewer || copy.isRunning)
    const tokens = Map.groupBy(file.tokens.values(), ({ account }) => account)
    for (const account of file.accounts.values()) {
      const own = tokens.get(account.name)?.filter(({ createdAt }) => createdAt >= account.createdAt) ?? []
      this.#learnAccount(account, own, newer, merges)
    }
    const heir = newer.find(({ descends }) => descends)
    // A restore leaves the links of a running cluster as they are (bulk/lost-links.ts).
    if (heir?.copy.isRunning) return
    if (heir !== undefined) this.#learnLinks(heir)
    for (const witness of newer.slice(0, heir ? newer.indexOf(heir) + 1 : undefined)) this.#learnTakedowns(witness)
  }

  /** The revoked tokens that the file lacks. They stay on record, or else a later file would revive them. */
  addedTokens(): readonly TokenRecord[] {
    return this.#file.accounts.size === 0
      ? []
      : [...this.#revoked.values()].filter(({ id }) => !this.#file.tokens.has(id))
  }

  /** The sites, takedowns and settings that the file lacks. */
  addedRecords(): readonly Pin[] {
    return [...this.#records.values()].filter(({ cid }) => !this.#file.records.has(cid))
  }

  /** Returns what to restore for a line of the file, if anything. Call it for all lines, in their order. */
  amended(line: Line): Line | undefined {
    if ('account' in line) {
      const { name, suspendedAt = this.#suspendedAt.get(name) } = line.account
      return suspendedAt === undefined ? line : { account: { ...line.account, suspendedAt } }
    }
    if ('token' in line) {
      const { id, account, createdAt } = line.token
      const revokedAt = this.#revoked.get(id)?.revokedAt ?? (this.#removed.has(account) ? createdAt : undefined)
      return revokedAt === undefined || line.token.revokedAt !== undefined
        ? line
        : { token: { ...line.token, revokedAt } }
    }
    if ('pin' in line) {
      const pin = this.amendedPin(line.pin)
      return pin && (pin === line.pin ? line : { pin })
    }
    const { request } = line
    const isRemoved = this.#removed.has(request.account)
    return { ...line, request: isRemoved ? withLinkOf(undefined, request) : this.#withShare(request) }
  }

  amendedPin(pin: Pin): Pin | undefined {
    if (!isRecord(pin)) return this.#withShare(pin)
    const isOfRemoved = kindOf(pin) === 'site' && this.#removed.has(pin.metadata.account ?? '')
    return isOfRemoved ? undefined : this.#records.get(pin.cid)
  }

  #withShare<T extends Pin | RequestRecord>(claim: T): T {
    return this.#shares === this.#file.shares ? claim : withLinkOf(this.#shares.get(shareKeyOf(claim)), claim)
  }

  #note({ copy }: Witness, kind: Ending['kind'], subject: string, text: string): void {
    this.list.push({ kind, subject, text, isInForce: copy.isRunning === true })
  }

  #learnRevocations(witness: Witness): void {
    const file = this.#file
    for (const token of witness.tokens.values()) {
      const { id, account, revokedAt } = token
      if (revokedAt === undefined || this.#revoked.has(id)) continue
      const [own, owner] = [file.tokens.get(id), witness.accounts.get(account)]
      // Without its account, the token would later pass for proof that this account was removed.
      if (own === undefined && owner !== undefined && owner.createdAt !== file.accounts.get(account)?.createdAt)
        continue
      this.#revoked.set(id, token)
      if (own !== undefined && own.revokedAt === undefined)
        this.#note(witness, 'token', id, `the token ${id} of ${account} stays revoked`)
    }
  }

  /** The newest witness that has the account, or that has removed it, decides. */
  #learnAccount(
    account: AccountRecord,
    tokens: readonly TokenRecord[],
    newer: readonly Witness[],
    merges: boolean,
  ): void {
    const { name, createdAt } = account
    const has = ({ accounts }: Witness) => accounts.get(name)?.createdAt === createdAt
    // The tokens of a removed account stay on record, in every later log too.
    const hasHad = (witness: Witness) =>
      tokens.length > 0 ? tokens.some(({ id }) => witness.tokens.has(id)) : witness.isOfSameLog && !merges
    const witness = newer.find((each) => has(each) || hasHad(each))
    if (witness === undefined) return
    if (!has(witness)) {
      this.#removed.add(name)
      this.#note(witness, 'account', name, `the removed account ${name} gets no token, link or site back`)
      return
    }
    const suspendedAt = witness.accounts.get(name)?.suspendedAt
    if (suspendedAt === undefined || account.suspendedAt !== undefined) return
    this.#suspendedAt.set(name, suspendedAt)
    this.#note(witness, 'suspension', name, `the account ${name} stays suspended`)
  }

  /** The links become those of `heir`. But an export may be the newer of the two, so it gains no link and keeps its takedowns. */
  #learnLinks(heir: Witness): void {
    const { shares, records, trailer } = this.#file
    const isOlder = trailer !== undefined && isPointInLog(trailer)
    this.#shares = new Map([...heir.shares].filter(([key]) => isOlder || shares.has(key)))
    for (const [key, { cid }] of shares)
      if (!heir.shares.has(key)) this.#note(heir, 'link', cid, `the link to ${cid} stays stopped`)
    this.#records = new Map(isOlder ? [] : [...records].filter(([, pin]) => kindOf(pin) !== 'site'))
    for (const [cid, pin] of records)
      if (servedName(pin) !== undefined && servedName(heir.records.get(cid)) === undefined)
        this.#note(heir, 'link', cid, `${pin.name} stays removed`)
    for (const [cid, pin] of heir.records) {
      const isTaken = records.has(cid) || (isOlder && !isTakedown(pin))
      const kept = isTaken ? this.#withoutNewVersions(heir, pin) : undefined
      if (kept !== undefined) this.#records.set(cid, kept)
    }
  }

  /** A restore adds no version to a site, since that version may have been removed to end its link. */
  #withoutNewVersions(heir: Witness, pin: Pin): Pin | undefined {
    const name = servedName(pin)
    const key = nameKeyOf(pin.metadata)
    const isServed = (cid: CidText) => heir.versions.get(key)?.includes(cid)
    if (name === undefined || (this.#file.versions.get(key) ?? []).every(isServed)) return pin
    const fix = `To serve ${JSON.stringify(name)} again, use "ipfs-cluster-ctl sites add"`
    this.#note(heir, 'link', pin.cid, `${pin.name} goes offline, because the backup has other versions of it. ${fix}`)
    return grantOf(pin)
  }

  #learnTakedowns(witness: Witness): void {
    for (const [cid, pin] of witness.records) {
      if (!isTakedown(pin) || this.#records.has(cid)) continue
      this.#records.set(cid, pin)
      this.#note(witness, 'link', cid, `${pin.name} stays in force`)
    }
  }
}
