// biome-ignore-all lint/style/noRestrictedImports: reads backups

/** Notices that a backup alone names some of a peer's content, and that the pinset has got it back. */

import { createReadStream } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { hasContent, occupantOf, type RequestRecord, Tables } from '@cluster/accounts'
import { type Line, linesOfBackup } from '@cluster/core'
import {
  type Clock,
  type ConsensusSession,
  isClusterError,
  isRecord,
  type Logger,
  nanosOf,
  ownPinOf,
  PINSET_BACKUP,
  type Pin,
  PinType,
  PUBLIC_BACKUPS,
  pinMarks,
  type StateReader,
} from '@cluster/interface'
import { onDisk, writeDurably } from '@cluster/runtime/files'
import type { ServiceConfig } from '../config/schema.ts'
import { listBackups, newestGoodBackup, UNRESTORED } from './files.ts'
import { type RemovalDeps, Removals } from './removals.ts'

interface LossDeps extends RemovalDeps {
  readonly session: Pick<ConsensusSession, 'accountLog'> & { readonly pinset: Pick<StateReader, 'get'> }
}

const mark = (file: string): Promise<void> => onDisk(file, () => writeDurably(file + UNRESTORED, ''))

/** For a stopped peer whose pinset was replaced. Its next start removes the mark if nothing is missing. Never rejects. */
export async function markNewestBackup({ cluster }: ServiceConfig, logger: Logger): Promise<void> {
  if (cluster.follower_mode || cluster.backup_interval === 0) return
  await newestGoodBackup(cluster.backup_folder)
    .then((newest) => newest && mark(newest.file))
    .catch((err: unknown) => logger.warn('cannot protect the newest pinset backup', { err }))
}

export class LostBackups {
  readonly #folder: string
  readonly #state: LossDeps['session']
  readonly #removals: Removals
  readonly #clock: Clock
  /** For each marked backup, a claim that the state lacks. Until that is restored, the file need not be read again. */
  readonly #lacking = new Map<string, Line>()

  constructor(folder: string, deps: LossDeps) {
    this.#folder = folder
    this.#state = deps.session
    this.#clock = deps.clock
    this.#removals = new Removals(deps)
  }

  /** Marks the backup of another log if the state has lost any of its pins, versions or objects. */
  async markIfLost(file: string, signal: AbortSignal): Promise<void> {
    if (await this.#lacksAny(file, signal)) await mark(file)
  }

  /** Unmarks the backups whose pins are all back. Returns the paths of the others, oldest first. */
  async review(signal: AbortSignal): Promise<readonly string[]> {
    const left: string[] = []
    for (const name of (await listBackups(this.#folder)).unrestored.toReversed()) {
      const file = join(this.#folder, name)
      // A damaged file keeps its mark, and must not prevent new backups.
      const isLeft = await this.#lacksAny(file, signal).catch(
        (err: unknown) => isClusterError(err, 'BACKUP_DAMAGED') || Promise.reject(err),
      )
      if (isLeft) left.push(file)
      else await onDisk(file, () => rm(file + UNRESTORED, { force: true }))
    }
    return left
  }

  async #lacksAny(file: string, signal: AbortSignal): Promise<boolean> {
    const isLost = async (line: Line) => (await this.#lacks(line)) && !(await this.#removals.includes(line, signal))
    const known = this.#lacking.get(file)
    if (known !== undefined && (await isLost(known))) return true
    for await (const lines of linesOfBackup(createReadStream(file, { signal }), file))
      for (const line of lines) {
        if (!(await isLost(line))) continue
        this.#lacking.set(file, line)
        return true
      }
    return false
  }

  /** Counts only what a restore of the file brings back, since nothing else could remove its mark. */
  async #lacks(line: Line): Promise<boolean> {
    if ('request' in line) return line.error === undefined && this.#lacksRequest(line.request)
    const pin = 'pin' in line ? ownPinOf(line.pin) : undefined
    if (pin === undefined || !this.#isContent(pin)) return false
    const effective = await this.#state.pinset.get(pin.cid)
    const stored = effective && ownPinOf(effective)
    // A pin that was imported from the list of orphans still lacks its name.
    return stored === undefined || (stored.name === '' && pin.name !== '')
  }

  #lacksRequest(request: RequestRecord): boolean {
    const { account, id, cid, createdAt, expiresAt = Number.POSITIVE_INFINITY } = request
    if (!hasContent(request) || expiresAt < this.#clock.now()) return false
    const { accountLog } = this.#state
    if (accountLog === undefined) return true
    const tables = new Tables(accountLog.rows)
    // A version that was renamed has another ID, but keeps its time.
    if (tables.request(account, id) !== undefined || tables.requestAt(account, createdAt)?.cid === cid) return false
    return (occupantOf(tables, request)?.createdAt ?? -1) < createdAt
  }

  /** Expired pins are not, nor are shards, sites, settings and pinned pinset backups. */
  #isContent(pin: Pin): boolean {
    const { cid, type, expireAt } = pin
    if (expireAt !== undefined && expireAt < nanosOf(Math.ceil(this.#clock.now()))) return false
    if (isRecord(pin) || cid === PUBLIC_BACKUPS.cid || pinMarks(pin).savedFrom === PINSET_BACKUP) return false
    return type === PinType.data || type === PinType.meta
  }
}
