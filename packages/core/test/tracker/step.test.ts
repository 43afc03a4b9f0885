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

describe('what the pinset wants meanwhile', () => {
  const cases: readonly [string, Partial<Operation>, Target, Move][] = [
    ['the same, which waits: it keeps its place', { phase: 'queued' }, PIN, 'nothing'],
    ['the same, which runs: it goes on', { phase: 'running', run: run() }, PIN, 'nothing'],
    [
      'the same, which has no block yet: IPFS is asked anew',
      { phase: 'running', run: run({ blocks: 0 }) },
      PIN,
      'renew',
    ],
    [
      'the same, which gets no more: IPFS is asked anew',
      { phase: 'running', run: run({ stalled: true }) },
      PIN,
      'renew',
    ],
    ['the same, which has failed: it is tried at once', { phase: 'error' }, PIN, 'queue'],
    ['an unpin of what waits takes its place', { phase: 'queued' }, UNPIN, 'queue'],
    ['an unpin of what runs waits for its end', { phase: 'running', run: run() }, UNPIN, 'supersede'],
  ]
  it.each(cases)('%s', (_title, before, target, move) => {
    expect(step(operation(before), { type: 'wanted', target }).move).toBe(move)
  })

  it('something else begins with no attempts and no error', () => {
    const before = operation({ phase: 'error', attempts: 5, error: 'no space' })
    expect(step(before, { type: 'wanted', target: UNPIN }).changes).toMatchObject({ attempts: 0, error: '' })
    expect(step(before, { type: 'wanted', target: PIN }).changes).toMatchObject({ attempts: 5, error: '' })
  })

  it('what is no plain pin gets a request of its own, and IPFS may finish a pin that was given up', () => {
    const { changes } = step(operation({ phase: 'running', run: run() }), { type: 'wanted', target: MOVED })
    expect(changes).toMatchObject({ isSingle: true, mayReappear: true })
  })
})

describe('the end of a run', () => {
  const away = new ClusterError('IPFS_UNREACHABLE', { address: '/ip4/127.0.0.1/tcp/5001', why: 'refused' })
  const cases: readonly [string, Partial<Operation>, Outcome, Move, Partial<Operation>][] = [
    ['done: nothing is left to do', {}, { type: 'done' }, 'forget', {}],
    ['given up for others: no attempt', {}, { type: 'aborted' }, 'queue', { attempts: 0 }],
    ['refused among others: its root is checked', {}, { type: 'single' }, 'reroute', { attempts: 0, route: 'check' }],
    ['IPFS is away: it waits for IPFS', {}, { type: 'failed', err: away }, 'await IPFS', {}],
    [
      'IPFS goes away again and again: it waits longer',
      { attempts: 3 },
      { type: 'failed', err: away },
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

  it('one that has waited for content in vain counts as an attempt', () => {
    const event = { type: 'ended', run: run({ stalled: true }), outcome: { type: 'aborted' } } as const
    const before = operation({ route: 'search' })
    expect({ ...before, ...step(before, event).changes }).toMatchObject({ attempts: 1, isDeferred: true })
  })
})

describe('what the pinset wants of a peer', () => {
  const pin = { ...pinOf(CID), allocations: ['me'] }
  it.each([
    ['a pin that is allocated to it', pin, undefined, false, 'pin', PLAIN_SHAPE],
    ['no pin', undefined, undefined, false, 'unpin', ''],
    ['a pin of others', { ...pin, allocations: ['you'] }, undefined, false, 'remote', ''],
    ['nothing of a meta pin', { ...pin, type: PinType.meta }, undefined, false, 'remote', ''],
    [
      'its content, if a pin moves away before it was made',
      { ...pin, allocations: ['you'] },
      operation(),
      false,
      'pin',
      MOVED_SHAPE,
    ],
    [
      'no more once that was tried',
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
