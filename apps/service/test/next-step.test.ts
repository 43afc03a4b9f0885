import { ClusterError } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import type { Target } from '../src/peer/join.ts'
import { type DiskFacts, type JoinOrder, nextStep, type StartInput } from '../src/peer/next-step.ts'

// Ids that addresses can have. This peer is A.
const A = '12D3KooWQcJtDGpmFM4EnUWEV4A2aLxEMjYzDTN9k9NkQtCo2CAj'
const B = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const C = '12D3KooWHaCsu45XBNmuvLXWVTrLRWwPgkh6wKsHpvyuEEVgdEDS'
const at = (peer: string) => `/ip4/127.0.0.1/tcp/9096/p2p/${peer}`

const disk = (log: DiskFacts['log'], members: string[] = [], more: Partial<DiskFacts> = {}): DiskFacts => ({
  ...{ log, members, hasTermOnly: false, folder: '/raft', isGo: false, group: undefined },
  ...more,
})
const EMPTY = disk('none')
const OF_GO = disk('none', [], { isGo: true })

const order = (peers: string[], more: Partial<JoinOrder> = {}): JoinOrder => ({
  ...{ addresses: peers.map(at), isResumed: false, isRepeated: false, joinedThrough: [] },
  ...more,
})
const resumed = (peers: string[]) => order(peers, { isResumed: true, isRepeated: true })

/** What B answers. */
const reply = (clusterPeers: string[], clusterId?: string): Target => ({
  peer: B,
  address: at(B),
  info: { clusterPeers },
  clusterId,
  cluster: new Set([B, ...clusterPeers]),
})
const silence = new ClusterError('PEER_UNREACHABLE', { peer: B, attempts: [] })

type Case = [title: string, facts: Partial<StartInput>, step: object]
const check = (cases: readonly Case[]) =>
  it.each(cases)('%s', (_title, facts, step) => {
    expect(nextStep({ self: A, disk: EMPTY, order: undefined, initPeerset: [], ...facts })).toMatchObject(step)
  })
const refused = (code: string) => ({ type: 'refuse', error: { code } })

describe('a peer that nobody has told to join', () => {
  const found = { type: 'found', voters: [A] } as const
  check([
    ['goes on with its log', { disk: disk('member', [A, B]) }, { type: 'go-on' }],
    [
      'goes on with its log, whatever init_peerset says',
      { disk: disk('member', [A]), initPeerset: [C] },
      { type: 'go-on' },
    ],
    ['does not begin anew beside the log of a Go peer', { disk: OF_GO }, refused('GO_DATA')],
    ['asks who has a log if it has none', {}, { type: 'ask-who-has-a-log' }],
    ['then does what the answers say', { withoutLog: found }, found],
  ])
})

describe('a peer whose first start never had a leader', () => {
  const founding = disk('founding', [A, B])
  check([
    ['founds again with the same list', { disk: founding, initPeerset: [at(A), at(B)] }, { type: 'found-again' }],
    ['founds again if there is no list any more', { disk: founding }, { type: 'found-again' }],
    ['begins anew with another list', { disk: founding, initPeerset: [A, C] }, { type: 'ask-who-has-a-log' }],
    ['begins anew if it is not in the log', { disk: disk('founding', [B, C]) }, { type: 'ask-who-has-a-log' }],
  ])
})

describe('a new peer that is told to join', () => {
  check([
    ['asks the cluster', { order: order([B]) }, { type: 'ask-target', addresses: [at(B)] }],
    ['joins when that answers', { order: order([B]), reply: reply([B, C]) }, { type: 'join', isLossNews: false }],
    ['does not start if nobody answers', { order: order([B]), reply: silence }, refused('PEER_UNREACHABLE')],
    ['does not found a cluster later either', { order: resumed([B]), reply: silence }, refused('JOIN_INTENT')],
    ['does not start after it was removed', { order: resumed([]) }, refused('REMOVED')],
    ['says that its log is lost if it is listed', { order: order([B]), reply: reply([A, B]) }, { isLossNews: true }],
    ['says so once', { order: resumed([B]), reply: reply([A, B]) }, { type: 'join', isLossNews: false }],
    ['puts the log of a Go peer away', { disk: OF_GO, order: order([B]), reply: reply([B]) }, { keepsLog: false }],
    [
      'must be removed first if that log still counts',
      { disk: OF_GO, order: order([B]), reply: reply([A, B]) },
      refused('GO_DATA'),
    ],
    [
      'uses the log of an earlier attempt',
      { disk: disk('member', [B, C]), order: order([B]), reply: reply([B, C]) },
      { type: 'join', keepsLog: true },
    ],
    [
      'does not use the log of another cluster',
      { disk: disk('member', [B, C], { group: 'x' }), order: order([B]), reply: reply([B, C], 'y') },
      { type: 'join', keepsLog: false },
    ],
  ])
})

describe('a member that is told to join its own cluster', () => {
  const facts = { disk: disk('member', [A, B], { group: 'x' }), order: order([B]) }
  const later = { ...facts, briefReply: reply([B, C]) }
  const stay = { type: 'stay', silent: [] }
  check([
    ['waits a moment for an answer', facts, { type: 'ask-target-briefly' }],
    ['goes on without one', { ...facts, briefReply: silence }, stay],
    ['goes on if it is listed', { ...facts, briefReply: reply([A, B]) }, stay],
    ['goes on if the other one is starting, too', { ...facts, briefReply: reply([]) }, stay],
    ['asks again if it is not listed', later, { type: 'ask-target' }],
    ['asks a majority before it gives its log up', { ...later, reply: reply([B, C]) }, { type: 'ask-whether-removed' }],
    ['goes on if a majority lists it', { ...later, reply: reply([B, C]), wasRemoved: false }, stay],
    [
      'keeps its log if the others have gone on from an old copy, and lack pins that it has',
      { ...later, reply: reply([B, C]), wasRemoved: true, differsSince: 7 },
      refused('TWO_HISTORIES'),
    ],
    [
      'joins anew if it was removed',
      { ...later, reply: reply([B, C]), wasRemoved: true },
      { type: 'join', keepsLog: false },
    ],
    [
      'does not start if the others were recovered without its log',
      { ...facts, briefReply: reply([A, B], 'y'), reply: reply([A, B], 'y') },
      refused('JOIN_REFUSED'),
    ],
    [
      'knows the peer that it has joined through, which has left since',
      { ...facts, order: order([C], { joinedThrough: [at(C)] }) },
      { type: 'ask-target-briefly' },
    ],
  ])
})

describe('a member that is told to join another cluster', () => {
  const facts = { disk: disk('member', [A, C]), order: order([B]) }
  check([
    ['asks that', facts, { type: 'ask-target' }],
    ['puts its log away when that answers', { ...facts, reply: reply([B]) }, { type: 'join', keepsLog: false }],
    ['does not start if nobody answers', { ...facts, reply: silence }, refused('PEER_UNREACHABLE')],
    [
      'stays with the others if it was told so by an earlier start',
      { ...facts, order: resumed([B]), reply: silence },
      { type: 'stay', silent: [at(B)] },
    ],
    [
      'does not start if it would be alone',
      { disk: disk('member', [A]), order: resumed([B]), reply: silence },
      refused('JOIN_INTENT'),
    ],
  ])
})
