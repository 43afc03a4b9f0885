import { Tables } from '@cluster/accounts'
import {
  type AbortOptions,
  type Clock,
  ClusterError,
  errorText,
  isClusterError,
  type PeerId,
  type Rows,
  type SessionHooks,
} from '@cluster/interface'
import type { RaftNode } from '@cluster/raft'
import { within } from '@cluster/runtime'
import { isAccountCommand } from '../log/account-command.ts'
import type { RaftRemote } from '../remote.ts'

const PROBE_TIMEOUT_MS = 5_000

const createsAccount = (command: string): boolean => JSON.parse(command)?.type === 'account'

export interface AccountSupportDeps {
  readonly raft: Pick<RaftNode, 'id' | 'status' | 'appliedIndex' | 'entriesAfter'>
  readonly state: { readonly rows: Rows }
  readonly remote: Pick<RaftRemote, 'accountSupport'>
  readonly requireCredentials?: SessionHooks['requireCredentials']
  readonly clock: Clock
}

/**
 * Ensures, on the leader, that account commands and peers that cannot apply them never meet in one log. A Go peer would
 * stop applying the log, and an earlier release would skip the commands.
 */
export class AccountSupport {
  readonly #deps: AccountSupportDeps
  readonly #tables: Tables
  /** The peers that are being added without a check, and the number of first commands that are being proposed. */
  readonly #entering: PeerId[] = []
  #starting = 0

  constructor(deps: AccountSupportDeps) {
    this.#deps = deps
    this.#tables = new Tables(deps.state.rows)
  }

  /**
   * Runs `propose`. The first command needs all members to support accounts. Before the first account, they must also
   * require credentials, since any of them could miss the commit. Throws ACCOUNTS_UNSUPPORTED.
   */
  async proposing<T>(commands: readonly string[], propose: () => Promise<T>, options: AbortOptions): Promise<T> {
    if (this.#tables.isEnabled || (this.#tables.isInUse && !commands.some(createsAccount))) return propose()
    this.#starting++
    try {
      const { configuration, committedConfiguration } = this.#deps.raft.status()
      const members = [...configuration.servers, ...committedConfiguration.servers].map(({ id }) => id)
      const peers = [...new Set([...members, ...this.#entering])]
      const why = await faultsOf(peers, (peer) => this.#faultOf(peer, options), options)
      if (why) throw new ClusterError('ACCOUNTS_UNSUPPORTED', { why: `cannot use accounts or named pins: ${why}` })
      // A second round, so that the usual refusals change nothing.
      const open =
        commands.some(createsAccount) && (await faultsOf(peers, (peer) => this.#close(peer, options), options))
      if (open)
        throw new ClusterError('ACCOUNTS_UNSUPPORTED', {
          why: `cannot create the first account: ${open}. The other members already require credentials, so repeat the command`,
        })
      return await propose()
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
      await admit()
    } finally {
      this.#entering.splice(this.#entering.indexOf(peer), 1)
    }
  }

  async #close(peer: PeerId, options: AbortOptions): Promise<undefined> {
    await this.#deps.requireCredentials?.(peer, options)
  }

  async #faultOf(peer: PeerId, options: AbortOptions): Promise<string | undefined> {
    const { raft, remote, clock } = this.#deps
    if (peer === raft.id) return undefined
    const support = await within(clock, PROBE_TIMEOUT_MS, options, async (to) => remote.accountSupport?.(peer, to))
    if (support === 'supported') return undefined
    return `${peer} ${support === 'go' ? 'is a Go peer' : 'runs an earlier release'}`
  }
}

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
