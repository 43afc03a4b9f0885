/**
 * The filter through which `restore`, `state restore` and `state import` pass a file, so that it revives nothing that
 * the peer knows to have ended (docs/reference/backups.md#what-stays-ended). A copy has ended only what it lacks
 * and can be shown to have had.
 */

import type { AccountRecord, RequestRecord, TokenRecord } from '@cluster/accounts'
import { ADMIN_ACCOUNT, isRecord, kindOf, type Pin, pinMarks } from '@cluster/interface'
import { withLinkOf } from '@cluster/peer-kit'
import { isPointInLog } from '@cluster/runtime/backup-format'
import type { Line } from './copies.ts'
import { nameKeyOf, shareKeyOf, writtenAt } from './digest.ts'
import { predates, type RestoredFile, type Witness } from './witnesses.ts'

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

const hasHad = ({ isOfSameLog, overlap }: Witness, claim: Pin | RequestRecord): boolean =>
  isOfSameLog || overlap.includes(claim)
const isRelated = ({ isOfSameLog, overlap }: Witness): boolean => isOfSameLog || overlap.isRelated
/** A restore leaves the links of a running cluster as they are, and reports that (bulk/lost-links.ts). */
const isRunning = (witnesses: readonly Witness[]): boolean => witnesses.some(({ copy }) => copy.isRunning)

export class Endings {
  readonly list: Ending[] = []
  readonly #file: RestoredFile
  /** The revoked tokens, by ID. */
  readonly #revoked = new Map<string, TokenRecord>()
  readonly #suspendedAt = new Map<string, number>()
  /** A removed account gets its content back, since the file may be its only record, but none of its access. */
  readonly #removed = new Set<string>()
  readonly #shares: RestoredFile['shares']
  readonly #records: RestoredFile['records']
  /** Those that may be newer than the file. The file's own log comes last, since any other may stem from it. */
  readonly #witnesses: readonly Witness[]

  /** In a merge, the file may be from the other side of a split brain, whose log has the same ID but other entries. */
  constructor(file: RestoredFile, witnesses: readonly Witness[], { merges = false } = {}) {
    this.#file = file
    this.#shares = new Map(file.shares)
    this.#records = new Map(file.records)
    // A revocation is final, so the age of its witness does not matter.
    for (const witness of witnesses) this.#learnRevocations(witness)
    this.#witnesses = witnesses
      .filter(({ isOutdated }) => !isOutdated)
      .sort((a, b) => Number(a.isOfSameLog) - Number(b.isOfSameLog))
    const tokens = Map.groupBy(file.tokens.values(), ({ account }) => account)
    for (const account of file.accounts.values()) {
      const own = tokens.get(account.name)?.filter(({ createdAt }) => createdAt >= account.createdAt) ?? []
      this.#learnAccount(account, own, merges)
    }
    if (isRunning(this.#witnesses.filter(isRelated))) return
    const heir = this.#heir()
    for (const [key, share] of new Map([...(heir?.shares ?? []), ...file.shares])) this.#learnShare(key, share)
    for (const [cid, pin] of new Map([...(heir?.records ?? []), ...file.records])) {
      if (kindOf(pin) === 'site') this.#learnSite(pin)
      else if (heir?.records.has(cid) === false && hasHad(heir, pin)) this.#records.delete(cid)
      else if (!isTakedown(pin)) this.#records.set(cid, heir?.records.get(cid) ?? pin)
    }
    this.#learnTakedowns()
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
    const key = shareKeyOf(claim)
    const share = this.#shares.get(key)
    return share === this.#file.shares.get(key) ? claim : withLinkOf(share, claim)
  }

  /** The witness whose further links are kept, and which may lift a takedown. An export, which may be newer, has none. */
  #heir(): Witness | undefined {
    const { trailer } = this.#file
    if (trailer === undefined || !isPointInLog(trailer)) return undefined
    return this.#witnesses.find(
      (witness) =>
        witness.isOfSameLog || (witness.isCurrent && isRelated(witness) && !predates(witness, 0, this.#file)),
    )
  }

  /**
   * The witnesses that decide about something. The peer's present log is its last, so it decides alone if it `knows`.
   * The order of the others cannot be told, so an ending in any of them counts.
   */
  #deciding(knows: (witness: Witness) => boolean): readonly Witness[] {
    const knowing = this.#witnesses.filter(knows)
    const current = knowing.find(({ isCurrent }) => isCurrent)
    return current === undefined ? knowing : [current]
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

  #learnAccount(account: AccountRecord, tokens: readonly TokenRecord[], merges: boolean): void {
    const { name, createdAt } = account
    const has = ({ accounts }: Witness) => accounts.get(name)?.createdAt === createdAt
    // The tokens of a removed account stay on record, in every later log too.
    const hadIt = (witness: Witness) =>
      tokens.length > 0 ? tokens.some(({ id }) => witness.tokens.has(id)) : witness.isOfSameLog && !merges
    const deciding = this.#deciding((witness) => has(witness) || hadIt(witness))
    const remover = deciding.find((witness) => !has(witness))
    if (remover !== undefined) {
      this.#removed.add(name)
      this.#note(remover, 'account', name, `the removed account ${name} gets no token, link or site back`)
      return
    }
    for (const witness of account.suspendedAt === undefined ? deciding : []) {
      const suspendedAt = witness.accounts.get(name)?.suspendedAt
      if (suspendedAt === undefined || predates(witness, suspendedAt, this.#file)) continue
      this.#suspendedAt.set(name, suspendedAt)
      this.#note(witness, 'suspension', name, `the account ${name} stays suspended`)
      return
    }
  }

  #learnShare(key: string, share: Pin | RequestRecord): void {
    const isInFile = this.#file.shares.has(key)
    const deciding = this.#deciding((witness) => (isInFile ? hasHad(witness, share) : isRelated(witness)))
    if (isRunning(deciding)) return
    const stopper = deciding.find(({ shares }) => !shares.has(key))
    if (stopper === undefined) return void this.#shares.set(key, deciding[0]?.shares.get(key) ?? share)
    if (this.#shares.delete(key)) this.#note(stopper, 'link', share.cid, `the link to ${share.cid} stays stopped`)
  }

  #learnSite(site: Pin): void {
    const { cid } = site
    const isInFile = this.#file.records.has(cid)
    const versions = this.#file.versions.get(nameKeyOf(site.metadata)) ?? []
    const deciding = this.#deciding((witness) =>
      isInFile ? [site, ...versions].some((claim) => hasHad(witness, claim)) : isRelated(witness),
    )
    if (isRunning(deciding)) return
    const remover = deciding.find(({ records }) => servedName(records.get(cid)) === undefined)
    let kept: Pin | undefined = site
    if (remover !== undefined) {
      kept = remover.records.get(cid)
      if (isInFile && servedName(site) !== undefined) this.#note(remover, 'link', cid, `${site.name} stays removed`)
    } else {
      const [witness] = deciding
      const theirs = witness?.records.get(cid) ?? site
      const isLater = witness?.isOfSameLog || writtenAt(theirs) >= writtenAt(site)
      if (isLater && (servedName(site) !== undefined || witness === this.#heir())) kept = theirs
      kept = this.#withoutEndedVersions(kept, deciding)
    }
    if (kept === undefined) this.#records.delete(cid)
    else this.#records.set(cid, kept)
  }

  /** A site gets no version that may have been removed to end its link, nor one that was never public at its address. */
  #withoutEndedVersions(site: Pin, deciding: readonly Witness[]): Pin | undefined {
    const name = servedName(site)
    const key = nameKeyOf(site.metadata)
    const wasServed = nameKeyOf(this.#file.records.get(site.cid)?.metadata ?? {}) === key
    const versions = this.#file.versions.get(key) ?? []
    const remover = deciding.find((witness) =>
      versions.some(
        (version) =>
          !witness.versions.get(key)?.some(({ cid }) => cid === version.cid) &&
          (!wasServed || hasHad(witness, version)),
      ),
    )
    if (name === undefined || remover === undefined) return site
    this.#note(remover, 'link', site.cid, `${site.name} goes offline, because the backup has other versions of it`)
    return grantOf(site)
  }

  #learnTakedowns(): void {
    for (const witness of this.#witnesses)
      for (const [cid, pin] of witness.records) {
        // The timestamp of a pin is rounded down to a second.
        if (!isTakedown(pin) || this.#records.has(cid) || predates(witness, writtenAt(pin) + 999, this.#file)) continue
        if (!this.#deciding((each) => each === witness || isRelated(each)).some(({ records }) => records.has(cid)))
          continue
        this.#records.set(cid, pin)
        this.#note(witness, 'link', cid, `${pin.name} stays in force`)
      }
  }
}
