import { isQuorum, quorumSize } from '../core/quorum.ts'
import type { NodeId } from '../core/types.ts'
import { type LogStatus, lists } from './log-status.ts'

/** The input of `decideStart`, for a server that was not told to join a group. */
export interface StartInput {
  readonly self: NodeId
  /** The state of the local log. `lost` means that an earlier run recorded the loss of the log. */
  readonly disk: LogStatus['log']
  /**
   * Whether a marker on disk shows that this server once had a log. If so, the entries of that lost log may still exist
   * on servers that are currently unreachable.
   */
  readonly hadLog?: boolean
  /** The initial voters of the group that this server would bootstrap, including itself. */
  readonly list: readonly NodeId[]
  /** Other servers that may have been in a group with this server. */
  readonly known: readonly NodeId[]
  /**
   * The log status that this process has received from each other server. If a server replied twice, `newerLogStatus`
   * picks the reply to keep.
   */
  readonly heard: ReadonlyMap<NodeId, LogStatus>
  /**
   * Whether the startup grace period has expired. From then on, this server stops waiting for missing replies if a
   * quorum is enough for its decision.
   */
  readonly isPatienceOver: boolean
}

export type StartStep =
  /** Start with the existing log. */
  | { readonly type: 'go-on' }
  /** Bootstrap a group with `list` as its voters. */
  | { readonly type: 'found'; readonly list: readonly NodeId[] }
  /**
   * Start without a log and wait for a leader to readmit this server. `through` are the servers that list this server
   * as a member.
   */
  | { readonly type: 'return'; readonly through: readonly NodeId[] }
  /**
   * Do not start: the server `by` is in a group that excludes this server, or plans to bootstrap with different initial
   * voters.
   */
  | { readonly type: 'refuse'; readonly by: NodeId }
  /**
   * Wait for replies from these servers. Keep asking those that have replied too: these may never reply, and the others
   * may elect a leader meanwhile.
   */
  | { readonly type: 'ask'; readonly whom: readonly NodeId[] }

type Reply = LogStatus & { readonly id: NodeId }

/**
 * Decides how a server starts (docs/internals/raft.md#bootstrapping). A server bootstraps a group only if no other server has a
 * log. A server that lost its disk looks like a new one, and bootstrapping the group again could lose acknowledged
 * entries.
 */
export function decideStart(input: StartInput): StartStep {
  const { self, disk, list, known, heard } = input
  if (disk === 'founding' || disk === 'member') return { type: 'go-on' }
  const others = [...new Set([...list, ...known])].filter((id) => id !== self)
  const unreachable = others.filter((id) => !heard.has(id))
  const replies = others.flatMap((id): Reply[] => {
    const reply = heard.get(id)
    return reply === undefined ? [] : [{ id, ...reply }]
  })
  const withLog = (...logs: readonly LogStatus['log'][]) => replies.filter(({ log }) => logs.includes(log))
  const listing = (found: readonly Reply[]) => found.filter((reply) => lists(reply, self)).map(({ id }) => id)

  const through = [...listing(withLog('member')), ...listing(withLog('lost'))]
  if (through.length > 0) return { type: 'return', through }
  const [without] = withLog('member')
  if (without !== undefined) {
    // Another server (`without`) has a log that does not list this server as a member, but that log may be stale.
    // Before refusing to start, wait for the other servers' replies or for the end of the startup grace period.
    const isCertain = unreachable.length === 0 || input.isPatienceOver
    return isCertain ? { type: 'refuse', by: without.id } : { type: 'ask', whom: unreachable }
  }
  const bootstrapped = listing(withLog('founding'))
  if (disk === 'lost')
    return bootstrapped.length > 0 ? { type: 'return', through: bootstrapped } : { type: 'ask', whom: others }
  const differing = replies.find((reply) => hasOtherPeerset(reply, input))
  if (differing !== undefined) return { type: 'refuse', by: differing.id }
  // If a quorum has already bootstrapped the group, wait for its leader to admit this server instead of bootstrapping.
  // That quorum can elect a leader on its own, and this server may have been part of the group before losing its disk.
  if (bootstrapped.length >= quorumSize(list.length)) return { type: 'return', through: bootstrapped }
  return unreachable.length === 0 || (bootstrapped.length === 0 && mayBootstrapWithout(unreachable, input))
    ? { type: 'found', list }
    : { type: 'ask', whom: unreachable }
}

/** Whether two servers that are about to bootstrap together disagree on the initial peerset. */
function hasOtherPeerset(reply: Reply, { self, list }: StartInput): boolean {
  const { id, members } = reply
  if (members.length === 0 || !(list.includes(id) || lists(reply, self))) return false
  return members.length !== list.length || members.some((member) => !list.includes(member.id))
}

/**
 * Whether to bootstrap without the unreachable servers. After the grace period, a quorum of the initial voters (`list`)
 * is enough. However, this server keeps waiting for any unreachable server that is not an initial voter, since that
 * server could have the log of an existing group.
 */
const mayBootstrapWithout = (unreachable: readonly NodeId[], { list, hadLog, isPatienceOver }: StartInput): boolean =>
  isPatienceOver &&
  !hadLog &&
  unreachable.every((id) => list.includes(id)) &&
  isQuorum(list, (id) => !unreachable.includes(id))
