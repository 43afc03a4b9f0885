import { ClusterError } from '@cluster/interface'
import { VirtualClock } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { newOperation, type Operation, PLAIN_SHAPE, type State, type Target } from '../../src/tracker/operation.ts'
import { IpfsRequest } from '../../src/tracker/request.ts'
import { newRun, type Outcome, type Run } from '../../src/tracker/run.ts'
import { type Step, step } from '../../src/tracker/step.ts'

const PIN: Target = { kind: 'pin', account: '', createdAt: 2, isBulk: false, shape: PLAIN_SHAPE, allocations: [] }
const PROTECT: Target = { kind: 'protect', account: '', createdAt: 2, isBulk: false }
const UNPIN: Target = { kind: 'unpin', account: '', createdAt: 2, isBulk: false }
const QUEUED: State = { phase: 'queued', since: 1, error: undefined, queuedAt: 1 }
const FAILED: State = { phase: 'backoff', since: 1, error: { text: 'no space', code: undefined }, retryAt: 2 }

const operation = (changes: Partial<Operation> = {}): Operation => ({
  ...newOperation('cid', PIN, 1, 1),
  attempts: 1,
  ...changes,
})
const run = (changes: Partial<Run> = {}): Run => ({
  ...newRun(
    { request: new IpfsRequest().share(), queuedAt: 1, isDeferred: false, isOffline: false },
    new VirtualClock(),
  ),
  blocks: 3,
  ...changes,
})
const running = (changes?: Partial<Run>): State => ({ phase: 'running', since: 1, error: undefined, run: run(changes) })

describe('a pinset change during an operation', () => {
  it.each<[string, State, Target, Step['move']]>([
    ['an identical queued pin keeps its position', QUEUED, PIN, 'stay'],
    ['an identical running pin continues', running(), PIN, 'stay'],
    ['an identical pin without any block is restarted', running({ blocks: 0 }), PIN, 'renew'],
    ['an identical stalled pin is restarted', running({ stalled: true }), PIN, 'renew'],
    ['an identical failed pin is retried immediately', FAILED, PIN, 'replace'],
    ['an unpin replaces a queued pin', QUEUED, UNPIN, 'replace'],
    ['an unpin replaces a running pin', running(), UNPIN, 'replace'],
  ])('%s', (_title, state, target, move) => {
    expect(step(operation({ state }), { type: 'wanted', target }).move).toBe(move)
  })

  it('only a different kind of operation starts with no attempts', () => {
    const before = operation({ state: FAILED, attempts: 5 })
    expect(step(before, { type: 'wanted', target: UNPIN }).changes).toMatchObject({ attempts: 0 })
    expect(step(before, { type: 'wanted', target: PIN }).changes).toMatchObject({ attempts: 5 })
  })

  it('a pin that has moved away is not batched, and its aborted request may still complete', () => {
    const { changes } = step(operation({ state: running() }), { type: 'wanted', target: PROTECT })
    expect(changes).toMatchObject({ route: 'local', mayReappear: true })
  })
})

describe('the end of a run', () => {
  const err = new ClusterError('IPFS_UNREACHABLE', { address: '/ip4/127.0.0.1/tcp/5001', why: 'refused' })
  it.each<[string, number, Exclude<Outcome, { type: 'outdated' }>, object]>([
    ['done: nothing is left to do', 1, { type: 'done' }, { move: 'forget' }],
    ['preempted: does not count as an attempt', 1, { type: 'aborted' }, { move: 'queue', changes: { attempts: 0 } }],
    ['IPFS is unreachable: it waits for IPFS', 1, { type: 'failed', err }, { move: 'outage' }],
    ['IPFS is repeatedly unreachable: it backs off', 3, { type: 'failed', err }, { move: 'backoff' }],
    ['failed', 1, { type: 'failed', err: new Error('no space') }, { move: 'backoff', error: { text: 'no space' } }],
  ])('%s', (_title, attempts, outcome, expected) => {
    expect(step(operation({ attempts }), { type: 'ended', run: run(), outcome })).toMatchObject(expected)
  })

  it.each([
    ['an offline batch: its root is checked', true, { route: 'check' }],
    ['a download of a batch: it is fetched alone', false, { findings: { isSingle: true } }],
  ])('failed in %s', (_title, isOffline, changes) => {
    const next = step(operation(), { type: 'ended', run: run({ isOffline }), outcome: { type: 'single' } })
    expect(next).toMatchObject({ changes: { attempts: 0, ...changes } })
  })

  it('a stalled run counts as an attempt', () => {
    const event = { type: 'ended', run: run({ stalled: true }), outcome: { type: 'aborted' } } as const
    const before = operation({ route: 'search' })
    expect({ ...before, ...step(before, event).changes }).toMatchObject({ attempts: 1, findings: { isDeferred: true } })
  })
})
