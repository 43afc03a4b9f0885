import { ownerNames, scanNamedPins, Tables } from '@cluster/accounts'
import { type BackupLine, backupLinesOf, isGoodVersion, type StoppedBackup, stoppedBackupOf } from '@cluster/health'
import { type Clock, type ConsensusSession, type PeerStatus, pinMarks, type Rows } from '@cluster/interface'
import { Cached } from '@cluster/peer-kit'
import { within } from '@cluster/runtime'

export interface StoppedBackupsDeps {
  readonly consensus: Pick<ConsensusSession, 'accountLog'>
  readonly clock: Clock
}

/** With many names, the last result stands in for a scan that takes longer than this, unless it is outdated. */
const WAIT_MS = 500
/** Scans then take about 1% of the time. Their measured time would also count each pause of a busy peer. */
const TTL_PER_NAME_MS = 4
const OUTDATED_MS = 15 * 60_000

/** Finds the backups that have stopped. It needs only the replicated rows, so all peers agree, also after a restart. */
export class StoppedBackups {
  readonly #clock: Clock
  readonly #lines: Cached<readonly BackupLine[]>
  #last: { readonly lines: readonly BackupLine[]; readonly at: number } | undefined
  readonly #hasVersions: boolean

  constructor({ consensus: { accountLog }, clock }: StoppedBackupsDeps) {
    this.#clock = clock
    this.#hasVersions = accountLog !== undefined
    let scanned = 0
    const ttlMs = () => scanned * TTL_PER_NAME_MS
    this.#lines = new Cached(clock, ttlMs, async () => {
      const { stopped, names } = accountLog ? await scan(accountLog.rows, clock.now()) : { stopped: [], names: 0 }
      const lines = backupLinesOf(stopped)
      scanned = names
      this.#last = { lines, at: clock.monotonic() }
      return lines
    })
  }

  /** Undefined if this peer may have missed runs, or cannot read its rows, which must not hide the other conditions. */
  async lines({ ready }: PeerStatus): Promise<readonly BackupLine[] | undefined> {
    if (this.#hasVersions && !ready) return undefined
    const last = this.#last
    if (last === undefined || this.#clock.monotonic() - last.at > OUTDATED_MS)
      return this.#lines.get().catch(() => undefined)
    return within(this.#clock, WAIT_MS, {}, () => this.#lines.get()).catch(() => last.lines)
  }
}

async function scan(rows: Rows, now: number): Promise<{ stopped: readonly StoppedBackup[]; names: number }> {
  const tables = new Tables(rows)
  const stopped: StoppedBackup[] = []
  let names = 0
  for (const account of await ownerNames(rows, {})) {
    const { isClosed, suspendedAt } = tables.account(account) ?? {}
    // The operator has stopped these backups.
    if (isClosed || suspendedAt !== undefined) continue
    for await (const chunk of scanNamedPins(rows, account, {}))
      for (const { versions } of chunk) {
        names++
        const newest = tables.requestAt(account, versions[0] ?? 0)
        if (newest === undefined || pinMarks(newest).everyMs === undefined) continue
        const older = isGoodVersion(newest) ? [] : versions.slice(1)
        const found = stoppedBackupOf([newest, ...older.flatMap((at) => tables.requestAt(account, at) ?? [])], now)
        if (found !== undefined) stopped.push(found)
      }
  }
  return { stopped, names }
}
