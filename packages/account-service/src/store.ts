import {
  ACCOUNT_NAME,
  type Command,
  hasContent,
  isPrivate,
  type Outcome,
  type RequestRecord,
  type StoredAccount,
  Tables,
  withoutStaleCredit,
} from '@cluster/accounts'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  ClusterError,
  type ConsensusSession,
  type PeerSet,
  type Rows,
} from '@cluster/interface'
import { accountRows, assertWritable, type WritableDeps } from '@cluster/peer-kit'
import type { Capacity, Throttle } from '@cluster/replica'

/** Limits for one proposal. They are below those of the RPC and of raft, even if every character takes three bytes. */
const COMMANDS_MAX = 250
const CHARACTERS_MAX = 1 << 20

export interface AccountStoreDeps extends WritableDeps {
  readonly consensus: Pick<ConsensusSession, 'accountLog' | 'divergence'>
  readonly peerSet: Pick<PeerSet, 'storagePeers'>
  readonly capacity: Pick<Capacity, 'assertStateRoom'>
  /** Absent in the parts that write no requests. */
  readonly removalThrottle?: Pick<Throttle, 'admit'>
  /** Absent in the parts that write no requests. */
  readonly backupGuard?: {
    assertMaySave(options: { readonly namesPeers: boolean } & AbortOptions): Promise<void>
    assertMayStoreObjects(options: { readonly isFirst: boolean } & AbortOptions): Promise<void>
  }
}

type BeforeCommit = (commands: readonly Command[], options: AbortOptions) => Promise<void>

/** Reads this peer's copy of the accounts, and commits commands. Without an account log, there are no accounts. */
export class AccountStore {
  readonly rows: Rows
  readonly tables: Tables
  readonly #deps: AccountStoreDeps
  readonly #beforeCommit: BeforeCommit | undefined

  constructor(deps: AccountStoreDeps, beforeCommit?: BeforeCommit) {
    this.#beforeCommit = beforeCommit
    this.#deps = deps
    this.rows = accountRows(deps.consensus)
    this.tables = new Tables(this.rows)
  }

  find(name: string): StoredAccount | undefined {
    if (name === ADMIN_ACCOUNT) return { name, createdAt: 0, quota: {}, since: 0 }
    return ACCOUNT_NAME.test(name) ? this.tables.account(name) : undefined
  }

  /** Whether the name belongs to a new account by now, which must not inherit the former one's quota, tokens or pins. */
  isOther(name: string, generation: number | undefined): boolean {
    return generation !== undefined && (this.find(name)?.createdAt ?? generation) !== generation
  }

  /** Throws ACCOUNT_NOT_FOUND. */
  account(name: string): StoredAccount {
    const account = this.find(name)
    if (account === undefined) throw new ClusterError('ACCOUNT_NOT_FOUND', { account: name })
    return account
  }

  /** Throws ACCOUNTS_UNSUPPORTED, and what `assertWritable` throws. */
  writableLog(): NonNullable<ConsensusSession['accountLog']> {
    const { accountLog } = this.#deps.consensus
    if (accountLog === undefined)
      throw new ClusterError('ACCOUNTS_UNSUPPORTED', {
        why: 'cannot use accounts or named pins: they need raft, because quotas and revocations depend on one order of writes, which crdt mode does not have',
      })
    assertWritable(this.#deps)
    return accountLog
  }

  /** Throws ACCOUNTS_UNSUPPORTED if a command would be refused because of a member. Writes nothing. */
  async assertSupported({ signal }: AbortOptions): Promise<void> {
    const log = this.writableLog()
    // The leader checks the members before it looks at the commands.
    if (!this.tables.isInUse) await log.commit([], signal && { signal })
  }

  /** Throws BACKUPS_EXPOSED. */
  async assertMaySave(account: string, options: AbortOptions): Promise<void> {
    await this.#deps.backupGuard?.assertMaySave({ ...options, namesPeers: account === ADMIN_ACCOUNT })
  }

  /** Cheap once the account has a bucket. Throws BACKUPS_EXPOSED. */
  async assertMayStoreEntries(account: string, { signal }: AbortOptions): Promise<void> {
    const isFirst = this.tables.usage(account).entries === undefined
    await this.#deps.backupGuard?.assertMayStoreObjects({ isFirst, ...(signal && { signal }) })
  }

  /** Commits one command, and throws its refusal. `followUp` is proposed together with it. */
  async commit(command: Command, options: AbortOptions, followUp: readonly Command[] = []): Promise<Outcome> {
    const [outcome = {}] = await this.commitAll([command, ...followUp], options)
    if (outcome.refusal !== undefined) throw errorOf(outcome.refusal)
    return outcome
  }

  async commitAll(commands: readonly Command[], { signal }: AbortOptions): Promise<readonly Outcome[]> {
    if (commands.length === 0) return []
    const log = this.writableLog()
    await this.#deps.removalThrottle?.admit(commands.filter(isRemovalByClient).length, signal ? { signal } : {})
    const added = commands.flatMap((command) =>
      command.type === 'put' && this.#addsPrivate(command.request) ? command.request : [],
    )
    const [backup, entry] = [added.find((each) => !each.entry), added.find((each) => each.entry)]
    if (backup !== undefined) await this.assertMaySave(backup.account, { ...(signal && { signal }) })
    if (entry !== undefined) await this.assertMayStoreEntries(entry.account, { ...(signal && { signal }) })
    await this.#beforeCommit?.(commands, signal ? { signal } : {})
    if (commands.some(({ type }) => type === 'put')) this.#deps.capacity.assertStateRoom()
    const checked = await withoutStaleCredit(this.rows, commands, signal ? { signal } : {})
    const update = this.#membersUpdate()
    const outcomes: Outcome[] = []
    for (const batch of batchesOf([...update, ...checked.filter((each) => 'type' in each)]))
      for (const text of await log.commit(batch, signal && { signal })) outcomes.push(JSON.parse(text))
    let next = update.length
    return checked.map((each) => ('type' in each ? (outcomes[next++] ?? {}) : { refusal: each }))
  }

  /** On the leader, commits a few commands if `condition` holds for the state that they apply to. Throws a refusal. */
  async commitIf(condition: () => boolean, commands: readonly Command[], options: AbortOptions): Promise<boolean> {
    const log = this.writableLog()
    if (log.commitIf === undefined)
      throw new ClusterError('CONSENSUS_UNSUPPORTED', { what: 'follow names', capability: 'conditional commands' })
    this.#deps.capacity.assertStateRoom()
    const texts = [...this.#membersUpdate(), ...commands].map((command) => JSON.stringify(command))
    const outcomes = await log.commitIf(condition, texts, options)
    for (const { refusal } of outcomes?.map((text): Outcome => JSON.parse(text)) ?? [])
      if (refusal !== undefined) throw errorOf(refusal)
    return outcomes !== undefined
  }

  /** An edit or a rollback makes no node fetch anything new, but an undo or a restore may. */
  #addsPrivate(request: RequestRecord): boolean {
    return isPrivate(request) && (!hasContent(request) || this.tables.needs(request.cid).length === 0)
  }

  #membersUpdate(): readonly Command[] {
    const members = this.#deps.peerSet.storagePeers()
    return members.join() === this.tables.members.join() ? [] : [{ type: 'members', members }]
  }
}

const isRemovalByClient = (command: Command): boolean =>
  command.type === 'erase' || (command.type === 'remove' && !command.ifRetired)

export const formerAccountText = (name: string): string =>
  `it belongs to a former account named ${JSON.stringify(name)}: remove the current one to restore it`

export const errorOf = ({ code, data }: NonNullable<Outcome['refusal']>): ClusterError => new ClusterError(code, data)

function* batchesOf(commands: readonly Command[]): Generator<readonly string[]> {
  let batch: string[] = []
  let characters = 0
  for (const command of commands) {
    const text = JSON.stringify(command)
    if (batch.length === COMMANDS_MAX || (batch.length > 0 && characters + text.length > CHARACTERS_MAX)) {
      yield batch
      batch = []
      characters = 0
    }
    batch.push(text)
    characters += text.length
  }
  yield batch
}
