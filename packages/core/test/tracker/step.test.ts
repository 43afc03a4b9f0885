import { ClusterError, PinType, pinOf } from '@cluster/interface'
import { describe, expect, it } from 'vitest'
import { MOVED_SHAPE, newOperation, type Operation, PLAIN_SHAPE, type Run } from '../../src/tracker/operation.ts'
import type { Outcome } from '../../src/tracker/run.ts'
import { type Move, step, type Target, targetOf } from '../../src/tracker/step.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const PIN: Target = { kind: 'pin', shape: PLAIN_SHAPE, createdAt: 2 }
const MOVED: Target = { kind: 'pin', shape: MOVED_SHAPE, createdAt: 2 }
const UNPIN: Target = { kind: 'unpin', shape: '', createdAt: 2 }

const operation = (changes: Partial<Operation> = {}): Operation => ({
  ...newOperation('pin', CID, PLAIN_SHAPE, 1, 1),
  attempts: 1,
  ...changes,
})
const run = (changes: Partial<Run> = {}): Run => ({
  request: { isAborted: false, abort: () => {} },
  startedAt: 1,
  superseded: false,
  blocks: 3,
  bytes: 3,
  lastProgress: 1,
  lastProgressAt: 1,
  stalled: false,
  isUnpinning: false,
  hasTimedOut: false,
  isDeferred: false,
  isOffline: false,
  ...changes,
})

describe('a pinset change during an operation', () => {
  const cases: readonly [string, Partial<Operation>, Target, Move][] = [
    ['an identical queued pin keeps its position', { phase: 'queued' }, PIN, 'nothing'],
    ['an identical running pin continues', { phase: 'running', run: run() }, PIN, 'nothing'],
    ['an identical pin without any block is restarted', { phase: 'running', run: run({ blocks: 0 }) }, PIN, 'renew'],
    ['an identical stalled pin is restarted', { phase: 'running', run: run({ stalled: true }) }, PIN, 'renew'],
    ['an identical failed pin is retried immediately', { phase: 'error' }, PIN, 'queue'],
    ['an unpin replaces a queued pin', { phase: 'queued' }, UNPIN, 'queue'],
    ['an unpin waits for a running pin to end', { phase: 'running', run: run() }, UNPIN, 'supersede'],
  ]
  it.each(cases)('%s', (_title, before, target, move) => {
    expect(step(operation(before), { type: 'wanted', target }).move).toBe(move)
  })

  it('a different operation starts with no attempts and no error', () => {
    const before = operation({ phase: 'error', attempts: 5, error: 'no space' })
    expect(step(before, { type: 'wanted', target: UNPIN }).changes).toMatchObject({ attempts: 0, error: '' })
    expect(step(before, { type: 'wanted', target: PIN }).changes).toMatchObject({ attempts: 5, error: '' })
  })

  it('a non-plain pin is not batched, and an aborted pin may still complete', () => {
    const { changes } = step(operation({ phase: 'running', run: run() }), { type: 'wanted', target: MOVED })
    expect(changes).toMatchObject({ isSingle: true, mayReappear: true })
  })
})

describe('the end of a run', () => {
  const unreachable = new ClusterError('IPFS_UNREACHABLE', { address: '/ip4/127.0.0.1/tcp/5001', why: 'refused' })
  const cases: readonly [string, Partial<Operation>, Outcome, Move, Partial<Operation>][] = [
    ['done: nothing is left to do', {}, { type: 'done' }, 'forget', {}],
    ['preempted: does not count as an attempt', {}, { type: 'aborted' }, 'queue', { attempts: 0 }],
    ['failed in a batch: its root is checked', {}, { type: 'single' }, 'reroute', { attempts: 0, route: 'check' }],
    ['IPFS is unreachable: it waits for IPFS', {}, { type: 'failed', err: unreachable }, 'await IPFS', {}],
    [
      'IPFS is repeatedly unreachable: it backs off',
      { attempts: 3 },
      { type: 'failed', err: unreachable },
      'try later',
      {},
    ],
    ['failed', {}, { type: 'failed', err: new Error('no space') }, 'try later', { error: 'no space' }],
  ]
  it.each(cases)('%s', (_title, before, outcome, move, changes) => {
    if (outcome.type === 'outdated') throw new TypeError('leads to a new target')
    const result = step(operation(before), { type: 'ended', run: run(), outcome })
    expect(result).toMatchObject({ move, changes })
  })

  it('a stalled run counts as an attempt', () => {
    const event = { type: 'ended', run: run({ stalled: true }), outcome: { type: 'aborted' } } as const
    const before = operation({ route: 'search' })
    expect({ ...before, ...step(before, event).changes }).toMatchObject({ attempts: 1, isDeferred: true })
  })
})

describe('the target of a peer', () => {
  const pin = { ...pinOf(CID), allocations: ['me'] }
  it.each([
    ['pin if it is allocated to this peer', pin, undefined, false, 'pin', PLAIN_SHAPE],
    ['no pin', undefined, undefined, false, 'unpin', ''],
    ['remote if it is allocated to other peers', { ...pin, allocations: ['you'] }, undefined, false, 'remote', ''],
    ['remote for a meta pin', { ...pin, type: PinType.meta }, undefined, false, 'remote', ''],
    [
      'pin local content if the pin moves away before it completed',
      { ...pin, allocations: ['you'] },
      operation(),
      false,
      'pin',
      MOVED_SHAPE,
    ],
    [
      'remote once that has been attempted',
      { ...pin, allocations: ['you'] },
      operation({ shape: MOVED_SHAPE }),
      true,
      'remote',
      '',
    ],
  ] as const)('%s', (_title, wanted, before, hasTried, kind, shape) => {
    expect(targetOf(wanted, { self: 'me', before, hasTried, now: 1 })).toMatchObject({ kind, shape })
  })
})
