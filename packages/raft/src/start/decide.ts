import { isQuorum, quorumSize } from '../core/quorum.ts'
import type { NodeId } from '../core/types.ts'
import { type LogStatus, lists } from './standing.ts'

/** The input of `decideStart`, for a server that was not told to join a group. */
export interface StartInput {
  readonly self: NodeId
  /** The log on the disk of this server. `lost`: a note that this server has found out before that its log is lost. */
  readonly disk: LogStatus['log']
  /** A note that this server had a log once. Servers that do not answer may have the entries that it has lost. */
  readonly hadLog?: boolean
  /** The voters of the group that this server would found, itself among them. */
  readonly list: readonly NodeId[]
  /** Other servers that may have been in a group with this server. */
  readonly known: readonly NodeId[]
  /** The answer of each other server to this process. `newerLogStatus` chooses between two answers. */
  readonly heard: ReadonlyMap<NodeId, LogStatus>
  /** Where a majority is enough, servers that have not answered by now are not waited for any more. */
  readonly isPatienceOver: boolean
}

export type StartStep =
  /** The server starts with the log that it has. */
  | { readonly type: 'go-on' }
  /** The server founds a group whose voters are `list`. */
  | { readonly type: 'found'; readonly list: readonly NodeId[] }
  /**
   * The server starts without a log. A group lists it, and the leader lets it in again. `through` are the servers that
   * have said so.
   */
  | { readonly type: 'return'; readonly through: readonly NodeId[] }
  /** The server does not start. The group of `by` runs without this server, or is to be founded with another list. */
  | { readonly type: 'refuse'; readonly by: NodeId }
  /** These have to answer first. */
  | { readonly type: 'ask'; readonly whom: readonly NodeId[] }

type Word = LogStatus & { readonly id: NodeId }

/**
 * Decides how a server starts (docs/raft.md#founding). It founds a group only if none of the others has a log. A server
 * that has lost its disk cannot know that, and takes itself for new. If it founded the group once more, acknowledged
 * entries could be lost.
 */
export function decideStart(facts: StartInput): StartStep {
  const { self, disk, list, known, heard } = facts
  if (disk === 'founding' || disk === 'member') return { type: 'go-on' }
  const others = [...new Set([...list, ...known])].filter((id) => id !== self)
  const silent = others.filter((id) => !heard.has(id))
  const words = others.flatMap((id): Word[] => {
    const word = heard.get(id)
    return word === undefined ? [] : [{ id, ...word }]
  })
  const said = (...logs: readonly LogStatus['log'][]) => words.filter(({ log }) => logs.includes(log))
  const listing = (found: readonly Word[]) => found.filter((word) => lists(word, self)).map(({ id }) => id)

  const through = [...listing(said('member')), ...listing(said('lost'))]
  if (through.length > 0) return { type: 'return', through }
  const [without] = said('member')
  if (without !== undefined) {
    // The log of that member may be old, and the silent servers may list this server.
    const isCertain = silent.length === 0 || facts.isPatienceOver
    return isCertain ? { type: 'refuse', by: without.id } : { type: 'ask', whom: silent }
  }
  const founders = listing(said('founding'))
  if (disk === 'lost')
    return founders.length > 0 ? { type: 'return', through: founders } : { type: 'ask', whom: others }
  const differing = words.find((word) => isOtherPlan(word, facts))
  if (differing !== undefined) return { type: 'refuse', by: differing.id }
  // These founders can elect a leader without this server. And this server may have founded the group with them before
  // it lost its disk.
  if (founders.length >= quorumSize(list.length)) return { type: 'return', through: founders }
  return silent.length === 0 || (founders.length === 0 && mayLeaveOut(silent, facts))
    ? { type: 'found', list }
    : { type: 'ask', whom: silent }
}

/** Whether two servers that are to found a group together have different lists. */
function isOtherPlan(word: Word, { self, list }: StartInput): boolean {
  const { id, members } = word
  if (members.length === 0 || !(list.includes(id) || lists(word, self))) return false
  return members.length !== list.length || members.some((member) => !list.includes(member.id))
}

/**
 * Whether the group may be founded without the silent servers. A majority of the list is enough in the end. But a
 * server that is only known from before, and not in the list, could have the log.
 */
const mayLeaveOut = (silent: readonly NodeId[], { list, hadLog, isPatienceOver }: StartInput): boolean =>
  isPatienceOver && !hadLog && silent.every((id) => list.includes(id)) && isQuorum(list, (id) => !silent.includes(id))
