import { ClusterError, type PeerId } from '@cluster/interface'
import type { LogStatus } from '@cluster/raft'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { describe, expect, test } from 'vitest'
import { wasRemoved } from '../../src/start/join.ts'
import { LogStatuses } from '../../src/start/log-statuses.ts'
import { infoOf } from './peer-info.ts'

/** Each letter is a member; a capital letter is a voter. */
const statusOf = (peerset: string, group = 'one'): LogStatus => ({
  ...{ log: 'member', group, isNew: false },
  members: [...peerset].map((id) => ({ id: id.toLowerCase(), suffrage: /[A-Z]/.test(id) ? 'voter' : 'non-voter' })),
})

interface Situation {
  /** The peerset of each running peer. The first one has raised the question. */
  readonly running: Record<PeerId, string>
  /** The non-voters in the log of `x`. */
  readonly nonVoters?: string
  /** The members in the log of `x`. */
  readonly known?: string
  readonly go?: string
  readonly recovered?: string
}

/** What the peer `x` concludes. */
async function verdictOf({ running, nonVoters = '', known = '', go = '', recovered = '' }: Situation) {
  const clock = new VirtualClock()
  const peersetOf = (peer: PeerId): string => {
    const peerset = running[peer]
    if (peerset === undefined) throw new ClusterError('PEER_UNREACHABLE', { peer, attempts: [] })
    return peerset
  }
  const remote = { id: async (peer: PeerId) => infoOf(peer, [...peersetOf(peer).toLowerCase()]) }
  const requestLogStatus = async (peer: PeerId) => {
    if (go.includes(peer)) throw new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Consensus.Standing' })
    return statusOf(peersetOf(peer), recovered.includes(peer) ? 'two' : 'one')
  }
  const logStatuses = new LogStatuses({ clock, requestLogStatus, remote })
  logStatuses.setOwn(() => statusOf('X'))
  const deps = { self: 'x', remote, logStatuses, clock, logger: new MemoryLogger() }
  const members = new Set(Object.values(running)[0]?.toLowerCase())
  const options = { nonVoters: [...nonVoters], known: [...known], group: 'one', signal: new AbortController().signal }
  return Promise.race([wasRemoved(deps, members, options), settle().then(() => 'waits')])
}

describe('a peer that another member omits', () => {
  test.each<[string, Situation]>([
    ['most non-voters are off', { running: { a: 'ABCdefg', b: 'ABCdefg' }, nonVoters: 'defg' }],
    ['its non-voters have become the voters', { running: { a: 'AbCD', c: 'AbCD' }, nonVoters: 'cd' }],
    ['a stale member still lists it', { running: { a: 'AbCD', b: 'ABXcd', c: 'AbCD' }, nonVoters: 'cd' }],
    ['all peers run Go', { running: { a: 'ABC', b: 'ABC' }, go: 'abc' }],
    ['one voter runs Go', { running: { a: 'ABCde', b: 'ABCde' }, go: 'b' }],
  ])('was removed if a majority of the voters agree, and %s', async (_, situation) => {
    expect(await verdictOf(situation)).toBe(true)
  })

  test.each<[string, Situation]>([
    ['former voters that went off one after another', { running: { a: 'ABC', b: 'aBCD' }, nonVoters: 'abc' }],
    ['former voters that differ only in who votes', { running: { a: 'ABCde', b: 'aBcDE' } }],
    ['the only voter that both peersets have', { running: { a: 'ABC' }, nonVoters: 'bc' }],
    [
      'stale non-voters that outnumber the voters',
      { running: { d: 'ABCdefg', e: 'ABCdefg', f: 'ABCdefg', g: 'ABCdefg' } },
    ],
    ['a former member that has started its own cluster', { running: { a: 'ABC', b: 'B' } }],
    ['a recovered cluster', { running: { a: 'ABC', b: 'BC', c: 'BC' }, recovered: 'bc' }],
  ])('does not believe %s', async (_, situation) => {
    expect(await verdictOf(situation)).toBe('waits')
  })

  test.each<[string, Situation]>([
    ['a voter', { running: { a: 'AB', b: 'ABX' } }],
    ['a voter that only its own log knows', { running: { a: 'ABC', d: 'abcDEX' }, known: 'abcdex' }],
    ['a non-voter', { running: { a: 'ABC', b: 'abcDEX' }, nonVoters: 'abc' }],
  ])('stays if %s lists it, and nothing proves a removal', async (_, situation) => {
    expect(await verdictOf(situation)).toBe(false)
  })
})
