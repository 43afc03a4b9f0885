/**
 * A pending replacement has a credit for the bytes that are freed if it fails. The credit becomes stale when another
 * request holds the same CID, but the state machine keeps it, and its rules cannot change without a new version. So a
 * peer tries its commands without stale credits before it proposes them.
 */

import { type AbortOptions, ERRORS, type Rows } from '@cluster/interface'
import { applyCommand } from './apply.ts'
import type { Command, CommandOf, Refusal } from './commands.ts'
import { bytesFreedBy, checkQuota } from './quota.ts'
import { isUnreleased, type StoredRequest } from './records.ts'
import { displacedBy } from './request-commands.ts'
import { writeRequest } from './request-store.ts'
import { pendingRequests } from './scans.ts'
import { Tables } from './tables.ts'
import { Transaction } from './transaction.ts'

/** Bounds the work for one call. An account's older pending requests keep their credits. */
const PENDING_MAX = 1_000

/**
 * Returns what to propose for each command, or its refusal. A command that adds bytes fails if it needs a stale credit,
 * or would make one stale that is in use. Concurrent commands of other calls are not taken into account.
 */
export async function withoutStaleCredit(
  rows: Rows,
  commands: readonly Command[],
  options: AbortOptions,
): Promise<readonly (Command | Refusal)[]> {
  const tables = new Tables(rows)
  const accounts = accountsAtLimit(tables, commands)
  if (accounts.length === 0) return commands
  const credited = accounts.filter((account) => tables.usage(account).credit !== undefined)
  const pending = credited.map((account) => pendingRequests(rows, account, { limit: PENDING_MAX, ...options }))
  const trial = new Trial(rows, (await Promise.all(pending)).flat())
  return commands.map((command) => trial.amend(command))
}

/** The accounts for which the commands may need a credit. */
function accountsAtLimit(tables: Tables, commands: readonly Command[]): readonly string[] {
  const added = new Map<string, number>()
  for (const command of commands) {
    const sized = command.type === 'put' ? command.request : command.type === 'report' ? command : undefined
    if (sized?.size) added.set(sized.account, (added.get(sized.account) ?? 0) + sized.size)
  }
  return [...added].flatMap(([account, bytes]) => {
    const limit = tables.account(account)?.quota.bytes
    return limit !== undefined && tables.usage(account).bytes + bytes > limit ? account : []
  })
}

const keyOf = ({ account, cid }: StoredRequest): string => `${account} ${cid}`

const isPendingReplacement = (request: StoredRequest | undefined): request is StoredRequest =>
  request !== undefined &&
  (request.replaces ?? request.keep) !== undefined &&
  request.status !== 'pinned' &&
  isUnreleased(request)

const release = ({ size, ...report }: CommandOf<'report'>, error: string | undefined): Command => ({
  ...report,
  status: 'failed',
  error,
  releases: true,
})

/** Applies commands to a transaction that is never stored, and withdraws each credit that becomes stale. */
class Trial {
  readonly #tx: Transaction
  /** The IDs of the replacements that have been seen, by account and CID. */
  readonly #replacements = new Map<string, Set<string>>()
  /** The accounts that have lost a credit. For all others, the state machine decides alone. */
  readonly #stale = new Set<string>()

  constructor(rows: Rows, pending: readonly StoredRequest[]) {
    // Quotas do not depend on the pinset.
    this.#tx = new Transaction({ rows, getSync: () => undefined })
    for (const request of pending) this.#note(request)
    for (const request of new Map(pending.map((each) => [keyOf(each), each])).values()) this.#withdraw(request)
  }

  amend(command: Command): Command | Refusal {
    if (command.type === 'report') return this.#amendReport(command)
    const refusal = this.#apply(command)
    const isStale = command.type === 'put' && this.#stale.has(command.request.account)
    return isStale && refusal?.code === 'QUOTA_EXCEEDED' ? refusal : command
  }

  /** A report is judged only if it raises the size, so that no content is released that the quota has accepted. */
  #amendReport(report: CommandOf<'report'>): Command {
    const { tables } = this.#tx
    const { account, id, size = 0 } = report
    const before = tables.request(account, id)
    let amended: Command = report
    if (before !== undefined && !before.isSizeFinal && size > (before.size ?? 0) && this.#concernsCredit(before)) {
      // The state machine checks a second request for a CID only if it gets its size with the status `pinned`.
      const after: StoredRequest = { ...before, size, status: 'pinned' }
      const { refusal } = checkQuota(tables, { before, after, displaced: () => displacedBy(tables, after) })
      if (refusal !== undefined) amended = release(report, ERRORS.QUOTA_EXCEEDED.text(refusal.data))
    }
    this.#apply(amended)
    return amended
  }

  /** Whether the request could use a stale credit, or make one stale. */
  #concernsCredit(request: StoredRequest): boolean {
    if (this.#stale.has(request.account)) return true
    return !isPendingReplacement(request) && this.#replacementsFor(request).some(({ credit }) => credit)
  }

  #apply(command: Command): Refusal | undefined {
    const { refusal, request } = applyCommand(this.#tx, 0, command)
    if (request !== undefined) {
      this.#note(request)
      this.#withdraw(request)
    }
    return refusal
  }

  #note(request: StoredRequest): void {
    if (!isPendingReplacement(request)) return
    this.#replacements.getOrInsert(keyOf(request), new Set()).add(request.id)
  }

  #replacementsFor(request: StoredRequest): readonly StoredRequest[] {
    const ids = [...(this.#replacements.get(keyOf(request)) ?? [])]
    return ids.map((id) => this.#tx.tables.request(request.account, id)).filter(isPendingReplacement)
  }

  /** Replacements by the same CID fail together, so they do not make each other's credit stale. */
  #withdraw(subject: StoredRequest): void {
    const replacements = this.#replacementsFor(subject)
    const freed = bytesFreedBy(this.#tx.tables, replacements)
    for (const request of replacements.filter(({ credit = 0 }) => credit > freed)) {
      writeRequest(this.#tx, request, { ...request, credit: freed })
      this.#stale.add(request.account)
    }
  }
}
