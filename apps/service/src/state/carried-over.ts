// biome-ignore-all lint/style/noRestrictedImports: reads backups

/** What `state restore` takes from the state that it replaces: its revoked tokens, and its links. */

import { type BackupLine, parseBackupLine, type RequestRecord } from '@cluster/accounts'
import { accountLineOf, decodePinRecord, encodePinRecord, withLinkOf } from '@cluster/core'
import { ADMIN_ACCOUNT, isRecord, kindOf, type Pin, pinMarks } from '@cluster/interface'

type Records = AsyncIterable<readonly Uint8Array[]>

const keyOf = ({ account, id }: RequestRecord): string => `${account} ${id}`
const nameOf = ({ account, name }: { account?: string; name?: string }): string => `${account} ${name}`
const versionOf = (request: RequestRecord): string => `${request.cid} ${nameOf(request)}`
const isVersion = (line: BackupLine | { pin: Pin }): line is Extract<BackupLine, { request: unknown }> =>
  'request' in line && line.request.keep !== undefined && line.error === undefined

/** What is left of a site that is removed: an account keeps the host that it was given. */
function grantOf(site: Pin): readonly Pin[] {
  const { name: _, ...metadata } = site.metadata
  return metadata.account !== ADMIN_ACCOUNT && pinMarks(site).recordKey?.startsWith('host ')
    ? [{ ...site, metadata }]
    : []
}

export class CarriedOver {
  readonly #revokedAt = new Map<string, number>()
  /** The shared pins by CID, and the shared requests by `keyOf`. */
  readonly #shares = new Map<string, Pin | RequestRecord>()
  /** Sites and takedowns. */
  readonly #records: Pin[] = []
  /** The versions of the replaced state, by `versionOf`. */
  readonly #versions = new Set<string>()
  /** The names to which the backup adds a version, by `nameOf`. */
  readonly #gaining = new Set<string>()
  #hasPins = false

  /** Without a call, or with an empty state, the backup's links return: that is a restore after a disaster. */
  async read(state: Records): Promise<void> {
    let hasPins = false
    for await (const records of state)
      for (const record of records) {
        const value = accountLineOf(record)
        const line = value === undefined ? { pin: decodePinRecord(record) } : parseBackupLine(value)
        if ('token' in line && line.token.revokedAt !== undefined)
          this.#revokedAt.set(line.token.id, line.token.revokedAt)
        if ('request' in line) this.#addShare(keyOf(line.request), line.request)
        if (isVersion(line)) this.#versions.add(versionOf(line.request))
        if (!('pin' in line)) continue
        hasPins = true
        this.#addShare(line.pin.cid, line.pin)
        if (isRecord(line.pin)) this.#records.push(line.pin)
      }
    this.#hasPins = hasPins
  }

  /** Amends the records of a backup. */
  async *into(backup: Records): Records {
    for await (const records of backup) yield records.flatMap((record) => this.#amended(record))
    if (this.#hasPins)
      yield this.#records.flatMap((pin) => (this.#stops(pin) ? grantOf(pin) : pin)).map((pin) => encodePinRecord(pin))
  }

  /** Call this with all lines of the backup, after `read` and before `into`. */
  see(lines: readonly BackupLine[]): void {
    for (const { request } of lines.filter(isVersion))
      if (!this.#versions.has(versionOf(request))) this.#gaining.add(nameOf(request))
  }

  /** One line for each site that is not carried over. */
  notes(): readonly string[] {
    return this.#records
      .filter((pin) => this.#stops(pin))
      .map(
        ({ name, metadata }) =>
          `${name} goes offline, because the backup has other versions of it. To serve ${JSON.stringify(metadata.name)} again, use "ipfs-cluster-ctl sites add"`,
      )
  }

  /** A restore adds no version to a site. */
  #stops(pin: Pin): boolean {
    return kindOf(pin) === 'site' && pin.metadata.name !== undefined && this.#gaining.has(nameOf(pin.metadata))
  }

  /** Whether the replaced state decides if this pin exists. */
  decides(pin: Pin): boolean {
    return this.#hasPins && isRecord(pin)
  }

  withLink(pin: Pin): Pin {
    return this.#hasPins ? withLinkOf(this.#shares.get(pin.cid), pin) : pin
  }

  #addShare(key: string, shared: Pin | RequestRecord): void {
    if (pinMarks(shared).published !== undefined) this.#shares.set(key, shared)
  }

  #amended(record: Uint8Array): readonly Uint8Array[] {
    const value = accountLineOf(record)
    if (value === undefined) {
      const pin = decodePinRecord(record)
      return this.decides(pin) ? [] : [encodePinRecord(this.withLink(pin))]
    }
    const line = parseBackupLine(value)
    const recordOf = (changes: object) => [Buffer.from(JSON.stringify({ ...line, ...changes }))]
    if ('token' in line && this.#revokedAt.has(line.token.id))
      return recordOf({ token: { ...line.token, revokedAt: this.#revokedAt.get(line.token.id) } })
    if ('request' in line && this.#hasPins)
      return recordOf({ request: withLinkOf(this.#shares.get(keyOf(line.request)), line.request) })
    return [record]
  }
}
