/** What a merge does with accounts, tokens and requests (docs/reference/backups.md#merging). */

import { type AccountRecord, type BackupLine, type RequestRecord, scanHistory } from '@cluster/accounts'
import { type AbortOptions, pinOf } from '@cluster/interface'
import type { TemporaryStore } from '@cluster/replica'
import { expiryConflict, REMOVED_HERE, type Step } from '../claims/index.ts'
import type { AccountDeps } from './deps.ts'
import { ownerOf, requestStep } from './steps.ts'

const accountKey = (name: string, generation: number | undefined): string => `account ${name} ${generation}`
/** A request that the other side has made anew, or has extended, has another key. */
const requestKey = ({ account, id, createdAt, expiresAt }: RequestRecord): string =>
  `request ${account} ${id} ${createdAt} ${expiresAt}`

const kept = ({ error, ...step }: Step, why: string): Step =>
  step.change === 'keep' ? step : { ...step, change: 'keep', what: `${step.what}, ${why}` }

const nameTaken = (name: string): string =>
  `both sides have created an account named ${JSON.stringify(name)}, and this cluster's is kept. To keep a CID of the other one, run \`ipfs-cluster-ctl --account NAME pin add CID\` for its owner`

export class AccountMerger {
  readonly #store: AccountDeps['store']
  /** A set on disk, with the records in the cluster's history, and the creation times of the planned requests. */
  readonly #keys: TemporaryStore['level']

  private constructor({ store }: AccountDeps, { level }: TemporaryStore) {
    this.#store = store
    this.#keys = level
  }

  static async create(deps: AccountDeps, keys: TemporaryStore, { signal }: AbortOptions): Promise<AccountMerger> {
    const merger = new AccountMerger(deps, keys)
    for await (const chunk of scanHistory(deps.store.rows, {}, signal ? { signal } : {}))
      await merger.#add(
        chunk.map(({ owner, former }) =>
          former.request === undefined ? accountKey(owner, former.generation) : requestKey(former.request),
        ),
      )
    return merger
  }

  /** Turns the step that would restore a line into that of a merge. `generation` is that of its account in the backup. */
  async stepOf(line: BackupLine, generation: number | undefined, step: Step | undefined): Promise<Step | undefined> {
    const suspension = 'account' in line ? this.#suspension(line.account) : undefined
    if (suspension !== undefined || step === undefined) return suspension
    if (await this.#isRemoved(ownerOf(line), generation)) return kept(step, REMOVED_HERE)
    if (generation !== undefined && (this.#store.find(ownerOf(line))?.createdAt ?? generation) !== generation)
      return { ...step, error: nameTaken(ownerOf(line)) }
    if (step.error !== undefined || step.change === 'keep') return step
    // A restore changes a token only to revoke it.
    if ('token' in line) return step.change === 'add' ? step : { ...step, what: 'token, revoked' }
    if ('account' in line) return step.change === 'add' ? { ...step, ifMissing: true } : kept(step, 'differs')
    const stored = this.#store.tables.request(line.request.account, line.request.id)
    if (await this.#has(requestKey(line.request))) return kept(step, stored ? 'differs' : REMOVED_HERE)
    if (stored !== undefined) {
      const error = expiryConflict(stored.expiresAt, line.request.expiresAt)
      return { ...kept(step, 'differs'), error }
    }
    const request = { ...line.request, createdAt: await this.#reserveTime(line.request) }
    return { ...requestStep('add', request, { ...line, request }), ifMissing: true }
  }

  #suspension({ name, createdAt, suspendedAt: at }: AccountRecord): Step | undefined {
    const stored = this.#store.tables.account(name)
    if (at === undefined || stored?.createdAt !== createdAt || stored.suspendedAt !== undefined) return undefined
    const account = { phase: 'accounts', key: name, command: { type: 'suspend', name, at } } as const
    return { change: 'change', pin: pinOf('', { name }), what: 'account, suspended', account }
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
  async #reserveTime({ account, name, keep, createdAt }: RequestRecord): Promise<number> {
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
