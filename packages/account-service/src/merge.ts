/** What a merge does with accounts and tokens, and so with their requests (docs/reference/backups.md#merging). */

import { type AccountRecord, type BackupLine, scanHistory } from '@cluster/accounts'
import { type AbortOptions, pinOf } from '@cluster/interface'
import { isRequestClaim, keptByMerge, REMOVED_HERE, type RequestClaim, type Step, stepOf } from '@cluster/peer-kit'
import type { TemporaryStore } from '@cluster/replica'
import type { AccountDeps } from './deps.ts'

export type RecordLine = Exclude<BackupLine, { request: unknown }>

export const ownerOf = (line: RecordLine): string => ('account' in line ? line.account.name : line.token.account)

const accountKey = (name: string, generation: number): string => `account ${name} ${generation}`

const nameTaken = (name: string): string =>
  `both sides have created an account named ${JSON.stringify(name)}, and this cluster's is kept. To keep a CID of the other one, run \`ipfs-cluster-ctl --account NAME pin add CID\` for its owner`

export class AccountMerger {
  readonly #store: AccountDeps['store']
  /** A set on disk, with the accounts in the cluster's history, and the creation times of the planned requests. */
  readonly #keys: TemporaryStore['level']

  private constructor({ store }: AccountDeps, { level }: TemporaryStore) {
    this.#store = store
    this.#keys = level
  }

  static async create(deps: AccountDeps, keys: TemporaryStore, { signal }: AbortOptions): Promise<AccountMerger> {
    const merger = new AccountMerger(deps, keys)
    for await (const chunk of scanHistory(deps.store.rows, {}, signal ? { signal } : {}))
      await merger.#add(
        chunk.flatMap(({ owner, former }) => (former.account ? accountKey(owner, former.generation) : [])),
      )
    return merger
  }

  /** Turns the step that would restore a line into that of a merge. `generation` is that of its account in the backup. */
  async ofRecord(line: RecordLine, generation: number | undefined, step: Step | undefined): Promise<readonly Step[]> {
    const suspension = 'account' in line ? this.#suspension(line.account) : undefined
    if (suspension !== undefined) return [suspension]
    if (step === undefined) return []
    const refused = await this.#refused(ownerOf(line), generation, step)
    if (refused !== undefined) return [refused]
    // A restore changes a token only to revoke it.
    if ('token' in line) return [step.change === 'add' ? step : { ...step, what: 'token, revoked' }]
    return [step.change === 'add' ? { ...step, ifMissing: true } : keptByMerge(step, 'differs')]
  }

  /** Amends the step that merges a request. */
  async ofRequest(step: Step): Promise<Step> {
    const { pin } = step
    if (!isRequestClaim(pin)) return step
    const { account, generation } = pin.request
    const refused = await this.#refused(account, generation, stepOf(step.change, pin))
    if (refused !== undefined || step.change !== 'add') return refused ?? step
    return { ...step, pin: { ...pin, request: { ...pin.request, createdAt: await this.#reserveTime(pin) } } }
  }

  /** Nothing is added to an account that was removed here, or whose name each side has given to another. */
  async #refused(owner: string, generation: number | undefined, step: Step): Promise<Step | undefined> {
    if (await this.#isRemoved(owner, generation)) return keptByMerge(step, REMOVED_HERE)
    return this.#store.isOther(owner, generation) ? { ...step, error: nameTaken(owner) } : undefined
  }

  #suspension({ name, createdAt, suspendedAt: at }: AccountRecord): Step | undefined {
    const stored = this.#store.tables.account(name)
    if (at === undefined || stored?.createdAt !== createdAt || stored.suspendedAt !== undefined) return undefined
    const record = { phase: 'accounts', command: { type: 'suspend', name, at } } as const
    return { change: 'change', pin: pinOf('', { name }), what: 'account, suspended', record }
  }

  async #isRemoved(name: string, generation: number | undefined): Promise<boolean> {
    if (generation === undefined) return false
    const stored = this.#store.find(name)
    return stored?.createdAt === generation ? stored.isClosed === true : this.#has(accountKey(name, generation))
  }

  /**
   * Dates a version before those that its name already has, so that the name stands for the same one. The time must be
   * unused, because the state machine would otherwise make the request the account's newest.
   */
  async #reserveTime({ name, request: { account, keep, createdAt } }: RequestClaim): Promise<number> {
    const { tables } = this.#store
    const oldest = keep === undefined ? undefined : tables.named(account, name).versions.at(-1)
    let time = Math.min(createdAt, oldest ?? createdAt)
    while (time > 0 && (tables.requestAt(account, time) || (await this.#has(`time ${account} ${time}`)))) time--
    await this.#add([`time ${account} ${time}`])
    return time
  }

  async #has(key: string): Promise<boolean> {
    return (await this.#keys.get(Buffer.from(key))) !== undefined
  }

  #add(keys: readonly string[]): Promise<void> {
    return this.#keys.batch(keys.map((key) => ({ type: 'put', key: Buffer.from(key), value: new Uint8Array() })))
  }
}
