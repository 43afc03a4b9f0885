import {
  ACCOUNTS_VERSION,
  type Command,
  dataFormatFor,
  parseSwitchRequest,
  type SwitchRequest,
  Tables,
} from '@cluster/accounts'
import {
  type AbortOptions,
  type Clock,
  ClusterError,
  errorText,
  isClusterError,
  isOneOf,
  type PeerId,
  type Rows,
  type SessionHooks,
} from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'
import { within } from '@cluster/runtime'
import { encodeAccountCommand, isAccountCommand } from '../log/account-command.ts'
import type { RaftRemote } from '../remote.ts'

/** Long enough for the other members to be asked about one that does not respond. */
const QUERY_TIMEOUT_MS = 8_000

const switchTo = (version: number): string => JSON.stringify({ type: 'version', version } satisfies Command)

/** The version that a log entry switches to, or 1. */
function versionSetBy(data: Uint8Array): number {
  const index = SWITCHES.findIndex((entry) => entry.equals(data))
  return index < 0 ? 1 : index + 2
}
const SWITCHES = Array.from({ length: ACCOUNTS_VERSION - 1 }, (_, i) =>
  Buffer.from(encodeAccountCommand(switchTo(i + 2))),
)

type Propose<T> = (commands: readonly string[]) => Promise<T>

/** The first account of a cluster switches the version with the members that are up. The operator's command needs all. */
interface Switch {
  readonly version: number
  readonly needsAll: boolean
  /** The start of an error message. */
  readonly what: string
}

const createsAccount = (command: string): boolean => JSON.parse(command)?.type === 'account'

export interface AccountSupportDeps {
  readonly raft: Pick<RaftNode, 'id' | 'status' | 'appliedIndex' | 'entriesAfter'>
  readonly state: { readonly rows: Rows }
  readonly remote: Partial<Pick<RaftRemote, 'accountsVersion' | 'clusterId'>>
  readonly requireCredentials?: SessionHooks['requireCredentials']
  readonly prepareAccountsUpgrade?: SessionHooks['prepareAccountsUpgrade']
  readonly clock: Clock
}

/**
 * Ensures, on the leader, that account commands and peers that cannot apply them never meet in one log. A Go peer would
 * stop applying the log.
 */
export class AccountSupport {
  readonly #deps: AccountSupportDeps
  readonly #tables: Tables
  /** The peers that are being added without a check, and the number of first commands that are being proposed. */
  readonly #entering: PeerId[] = []
  #starting = 0
  /** The versions that are being switched to. */
  readonly #upgrading: number[] = []

  constructor(deps: AccountSupportDeps) {
    this.#deps = deps
    this.#tables = new Tables(deps.state.rows)
  }

  /**
   * Runs `propose`. The first command needs all members to support accounts; for one that is down, its last known
   * release counts. Before the first account, those that are up must require credentials, since any of them could miss
   * the commit. Throws ACCOUNTS_UNSUPPORTED, RELEASE_UNKNOWN.
   */
  async proposing<T>(commands: readonly string[], propose: Propose<T>, options: AbortOptions): Promise<T> {
    const request = commands.length === 1 ? parseSwitchRequest(commands[0] ?? '') : undefined
    if (request !== undefined) return this.#upgrade(propose, request, options)
    if (this.#tables.isEnabled || (this.#tables.isInUse && !commands.some(createsAccount))) return propose(commands)
    this.#starting++
    try {
      const peers = this.#peers()
      if (!this.#tables.isInUse) await this.#assertAccounts(peers, options)
      // A second round, so that the usual refusals change nothing.
      const close = unlessDown((peer) => this.#close(peer, options))
      const open = commands.some(createsAccount) && (await faultsOf(peers, close, options))
      if (open)
        throw new ClusterError('ACCOUNTS_UNSUPPORTED', {
          why: `cannot create the first account: ${open}. The other members already require credentials, so repeat the command`,
        })
      return await propose(commands)
    } finally {
      this.#starting--
    }
  }

  /** Runs `admit`, with accounts only if the peer supports them. Throws ACCOUNTS_UNSUPPORTED. */
  async admitting(peer: PeerId, admit: () => Promise<void>, options: AbortOptions): Promise<void> {
    const { raft } = this.#deps
    this.#entering.push(peer)
    try {
      const isInLog = () => raft.entriesAfter(raft.appliedIndex).some(({ data }) => isAccountCommand(data))
      const check = async () =>
        (await this.#faultOf(peer, options)) ?? (this.#tables.isEnabled ? this.#close(peer, options) : undefined)
      const fault =
        (this.#tables.isInUse || this.#starting > 0 || isInLog()) && (await faultsOf([peer], check, options))
      if (fault)
        throw new ClusterError('ACCOUNTS_UNSUPPORTED', {
          why: `this cluster uses accounts or named pins, but ${fault}`,
        })
      const pending = raft.entriesAfter(raft.appliedIndex).map(({ data }) => versionSetBy(data))
      const version = Math.max(this.#tables.version, ...this.#upgrading, ...new Set(pending))
      const what = `this cluster uses version ${version} of accounts`
      if (version > 1) await this.#prepareUpgrade([peer], { version, needsAll: true, what }, options)
      await admit()
      // This has the release recorded before the peer can go down. After a failure, its next ping does.
      this.#faultOf(peer, {}).catch(() => undefined)
    } finally {
      this.#entering.splice(this.#entering.indexOf(peer), 1)
    }
  }

  #peers(): readonly PeerId[] {
    const { configuration, committedConfiguration } = this.#deps.raft.status()
    const members = [...configuration.servers, ...committedConfiguration.servers].map(({ id }) => id)
    return [...new Set([...members, ...this.#entering])]
  }

  /** Switches the cluster to a later version of the accounts. Throws ACCOUNTS_UNSUPPORTED. */
  async #upgrade<T>(propose: Propose<T>, { type, version }: SwitchRequest, options: AbortOptions): Promise<T> {
    if (this.#tables.version >= version) return propose([switchTo(version)])
    // A switch cannot be undone, so in a cluster that has accounts only the operator may ask for one.
    if (type === 'upgrade' && this.#tables.isEnabled)
      throw new ClusterError('ACCOUNTS_UNSUPPORTED', {
        why: `this needs data format ${dataFormatFor(version)}: upgrade all peers, and run \`ipfs-cluster-ctl finalize-upgrade\``,
      })
    const what = `this needs version ${version} of accounts on all members`
    const to = { version, needsAll: type === 'finalize', what }
    // While a member is known to stand in the way, these attempts must not keep other peers of its release from joining.
    await this.#assertSupport(this.#peers(), to, options)
    if (to.needsAll) await this.#assertUp(this.#peers(), what, options)
    this.#upgrading.push(version)
    try {
      const prepared = new Set<PeerId>()
      // Another leader may have added a member in the meantime.
      for (let peers = this.#peers(); peers.length > 0; peers = this.#peers().filter((peer) => !prepared.has(peer))) {
        await this.#prepareUpgrade(peers, to, options)
        for (const peer of peers) prepared.add(peer)
      }
      return await propose([switchTo(version)])
    } finally {
      this.#upgrading.splice(this.#upgrading.indexOf(version), 1)
    }
  }

  /** A prepared peer can no longer be downgraded, so none is prepared unless all support the version. */
  async #prepareUpgrade(peers: readonly PeerId[], to: Switch, options: AbortOptions): Promise<void> {
    await this.#assertSupport(peers, to, options)
    const prepare = async (peer: PeerId) => void (await this.#deps.prepareAccountsUpgrade?.(peer, to.version, options))
    const why = await faultsOf(peers, to.needsAll ? prepare : unlessDown(prepare), options)
    if (why) throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why: `${to.what}, but ${why}` })
  }

  async #assertAccounts(peers: readonly PeerId[], options: AbortOptions): Promise<void> {
    const unknown: PeerId[] = []
    const ask = (peer: PeerId) => this.#faultOf(peer, options).catch(() => void unknown.push(peer))
    const why = await faultsOf(peers, ask, options)
    if (why) throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why: `cannot use accounts or named pins: ${why}` })
    if (unknown.length > 0) throw new ClusterError('RELEASE_UNKNOWN', { peers: unknown.sort() })
  }

  /** A recorded release does not show that a member is up. */
  async #assertUp(peers: readonly PeerId[], what: string, options: AbortOptions): Promise<void> {
    const { raft, remote, clock } = this.#deps
    const ask = async (peer: PeerId): Promise<undefined> => {
      if (peer !== raft.id) await within(clock, QUERY_TIMEOUT_MS, options, async (to) => remote.clusterId?.(peer, to))
    }
    const why = await faultsOf(peers, ask, options)
    if (why) throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why: `${what}, but ${why}` })
  }

  async #assertSupport(peers: readonly PeerId[], { version, what }: Switch, options: AbortOptions): Promise<void> {
    const ask = (peer: PeerId) => this.#faultOf(peer, options, version)
    const why = await faultsOf(peers, ask, options)
    if (why) throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why: `${what}, but ${why}` })
  }

  async #close(peer: PeerId, options: AbortOptions): Promise<undefined> {
    await this.#deps.requireCredentials?.(peer, options)
  }

  async #faultOf(peer: PeerId, options: AbortOptions, version = 1): Promise<string | undefined> {
    const { raft, remote, clock } = this.#deps
    if (peer === raft.id) return undefined
    const latest = await within(clock, QUERY_TIMEOUT_MS, options, async (to) => remote.accountsVersion?.(peer, to))
    if ((latest ?? 0) >= version) return undefined
    return `${peer} ${latest ? 'runs an earlier release' : 'is a Go peer'}`
  }
}

/** Skips a member that does not respond. It is prepared when it connects, like one that has lost its disk. */
const unlessDown =
  (prepare: (peer: PeerId) => Promise<undefined>) =>
  (peer: PeerId): Promise<undefined> =>
    prepare(peer).catch((err: unknown) =>
      isOneOf(err, ['PEER_UNREACHABLE', 'RPC_LOST']) ? undefined : Promise.reject(err),
    )

/** Asks all peers at once, and joins their faults into one text. */
async function faultsOf(
  peers: readonly PeerId[],
  ask: (peer: PeerId) => Promise<string | undefined>,
  { signal }: AbortOptions,
): Promise<string> {
  const faults = await Promise.all(
    peers.map((peer) =>
      ask(peer).catch((err: unknown) =>
        isClusterError(err, 'ACCOUNTS_UNSUPPORTED') ? err.data.why : `${peer} cannot be asked (${errorText(err)})`,
      ),
    ),
  )
  signal?.throwIfAborted()
  return faults.filter((fault) => fault !== undefined).join('; ')
}
