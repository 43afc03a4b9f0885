import { ClusterError } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import type { Target } from '../../src/start/join.ts'
import { type DiskFacts, type JoinOrder, nextStep, type StartInput } from '../../src/start/next-step.ts'

// Valid peer ids, so that they can appear in addresses. This peer is A.
const A = '12D3KooWQcJtDGpmFM4EnUWEV4A2aLxEMjYzDTN9k9NkQtCo2CAj'
const B = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const C = '12D3KooWHaCsu45XBNmuvLXWVTrLRWwPgkh6wKsHpvyuEEVgdEDS'
const at = (peer: string) => `/ip4/127.0.0.1/tcp/9096/p2p/${peer}`

const disk = (log: DiskFacts['log'], members: string[] = [], more: Partial<DiskFacts> = {}): DiskFacts => ({
  log,
  members,
  hasTermOnly: false,
  folder: '/raft',
  isGo: false,
  group: undefined,
  wasAlwaysAlone: members.length === 1,
  ...more,
})
const EMPTY = disk('none')
const GO_DISK = disk('none', [], { isGo: true })

const order = (peers: string[], more: Partial<JoinOrder> = {}): JoinOrder => ({
  addresses: peers.map(at),
  isResumed: false,
  isRepeated: false,
  joinedThrough: [],
  ...more,
})
const resumed = (peers: string[]) => order(peers, { isResumed: true, isRepeated: true })

/** Builds the reply that peer B sends to this peer. */
const reply = (clusterPeers: string[], clusterId?: string): Target => ({
  peer: B,
  address: at(B),
  info: { clusterPeers },
  clusterId,
  cluster: new Set([B, ...clusterPeers]),
})
const noReply = new ClusterError('PEER_UNREACHABLE', { peer: B, attempts: [] })

type Case = [title: string, facts: Partial<StartInput>, step: object]
const check = (cases: readonly Case[]) =>
  it.each(cases)('%s', (_title, facts, step) => {
    expect(nextStep({ self: A, disk: EMPTY, order: undefined, initPeerset: [], ...facts })).toMatchObject(step)
  })
const refused = (code: string) => ({ type: 'refuse', error: { code } })

describe('a peer that was not told to join', () => {
  const found = { type: 'bootstrap', voters: [A] } as const
  check([
    ['resumes with its log', { disk: disk('member', [A, B]) }, { type: 'resume' }],
    [
      'resumes with its log regardless of init_peerset',
      { disk: disk('member', [A]), initPeerset: [C] },
      { type: 'resume' },
    ],
    ['refuses to start on the log of a Go peer', { disk: GO_DISK }, refused('GO_DATA')],
    ['asks who has a log if it has none', {}, { type: 'ask-who-has-a-log' }],
    ['then follows the outcome of that query', { withoutLog: found }, found],
  ])
})

describe('a peer whose first start never elected a leader', () => {
  const bootstrapOnly = disk('founding', [A, B])
  check([
    [
      'bootstraps again with the same list',
      { disk: bootstrapOnly, initPeerset: [at(A), at(B)] },
      { type: 'bootstrap-again' },
    ],
    ['bootstraps again if the list is now empty', { disk: bootstrapOnly }, { type: 'bootstrap-again' }],
    ['starts over with a different list', { disk: bootstrapOnly, initPeerset: [A, C] }, { type: 'ask-who-has-a-log' }],
    ['starts over if it is not in the log', { disk: disk('founding', [B, C]) }, { type: 'ask-who-has-a-log' }],
  ])
})

describe('a new peer that is told to join', () => {
  check([
    ['asks the cluster', { order: order([B]) }, { type: 'ask-target', addresses: [at(B)] }],
    [
      'joins when the cluster replies',
      { order: order([B]), reply: reply([B, C]) },
      { type: 'join', shouldReportLoss: false },
    ],
    ['does not start if no peer replies', { order: order([B]), reply: noReply }, refused('PEER_UNREACHABLE')],
    ['does not bootstrap a cluster later either', { order: resumed([B]), reply: noReply }, refused('JOIN_INTENT')],
    ['does not start after it was removed', { order: resumed([]) }, refused('REMOVED')],
    ['reports a lost log if it is listed', { order: order([B]), reply: reply([A, B]) }, { shouldReportLoss: true }],
    [
      'reports that only once',
      { order: resumed([B]), reply: reply([A, B]) },
      { type: 'join', shouldReportLoss: false },
    ],
    ['moves the log of a Go peer aside', { disk: GO_DISK, order: order([B]), reply: reply([B]) }, { keepsLog: false }],
    [
      'must be removed first if the cluster still lists it with that log',
      { disk: GO_DISK, order: order([B]), reply: reply([A, B]) },
      refused('GO_DATA'),
    ],
    [
      'uses the log of an earlier attempt',
      { disk: disk('member', [B, C]), order: order([B]), reply: reply([B, C]) },
      { type: 'join', keepsLog: true },
    ],
    [
      'keeps the log that it has received from another cluster',
      { disk: disk('member', [B, C], { group: 'x' }), order: order([B]), reply: reply([B, C], 'y') },
      refused('OTHER_CLUSTER'),
    ],
  ])
})

describe('a member that is told to join its own cluster', () => {
  const facts = { disk: disk('member', [A, B], { group: 'x' }), order: order([B]) }
  const later = { ...facts, briefReply: reply([B, C]) }
  const stay = { type: 'stay', unreachable: [] }
  check([
    ['waits briefly for a reply', facts, { type: 'ask-target-briefly' }],
    ['resumes without a reply', { ...facts, briefReply: noReply }, stay],
    ['resumes if it is listed', { ...facts, briefReply: reply([A, B]) }, stay],
    ['resumes if the other peer is also starting', { ...facts, briefReply: reply([]) }, stay],
    ['resumes if the other peer has started a new cluster', { ...facts, briefReply: reply([B], 'y') }, stay],
    ['asks a majority before it discards its log', later, { type: 'ask-whether-removed' }],
    ['resumes if a majority lists it', { ...later, reply: reply([B, C]), wasRemoved: false }, stay],
    [
      'rejoins if it was removed',
      { ...later, reply: reply([B, C]), wasRemoved: true },
      { type: 'join', keepsLog: false },
    ],
    [
      'does not start if the others were recovered without its log',
      { ...facts, briefReply: reply([A, B], 'y'), reply: reply([A, B], 'y') },
      refused('JOIN_REFUSED'),
    ],
    [
      'recognizes the peer it joined through, even after that peer has left',
      { ...facts, order: order([C], { joinedThrough: [at(C)] }) },
      { type: 'ask-target-briefly' },
    ],
  ])
})

describe('a member that is told to join another cluster', () => {
  const facts = { disk: disk('member', [A, C]), order: order([B]) }
  check([
    ['asks that', facts, { type: 'ask-target' }],
    ['keeps its log when that cluster replies', { ...facts, reply: reply([B]) }, refused('OTHER_CLUSTER')],
    [
      'moves its log aside if it was always alone',
      { ...facts, disk: disk('member', [A]), reply: reply([B]) },
      { type: 'join', keepsLog: false },
    ],
    [
      'keeps its log if it is the last member',
      { ...facts, disk: disk('member', [A], { wasAlwaysAlone: false }) },
      refused('OTHER_CLUSTER'),
    ],
    ['keeps a restored log', { ...facts, disk: disk('member', [A], { isRestored: true }) }, refused('OTHER_CLUSTER')],
    [
      'resumes after `state recover` if the flag names the peer that it joined through',
      {
        disk: disk('member', [A], { isRestored: true }),
        order: order([B], { joinedThrough: [at(B)] }),
        briefReply: reply([B], 'y'),
      },
      { type: 'stay' },
    ],
    ['does not start if no peer replies', { ...facts, reply: noReply }, refused('PEER_UNREACHABLE')],
    [
      'stays in its cluster if the join was requested by an earlier start',
      { ...facts, order: resumed([B]), reply: noReply },
      { type: 'stay', unreachable: [at(B)] },
    ],
    [
      'does not start if it would be alone',
      { disk: disk('member', [A]), order: resumed([B]), reply: noReply },
      refused('JOIN_INTENT'),
    ],
  ])
})
