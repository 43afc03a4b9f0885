import { ClusterError, type Pin, pinOf, TrackerStatus } from '@cluster/interface'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import { expect, test } from 'vitest'
import { observePins, type PinsDeps, requestEventOf, watchIdOf } from '../src/pins.ts'

/** Each peer is named after its answer. */
async function outcomeOf(min: number, peers: string, stored: Partial<Pin> = {}): Promise<string | undefined> {
  const allocations = peers.split(' ')
  const pin = {
    ...pinOf('cid'),
    replicationFactorMin: min,
    replicationFactorMax: min,
    allocations: min < 0 ? [] : allocations,
  }
  const remote = {
    async progress(peer: string) {
      if (peer === 'go') throw new ClusterError('RPC_FAILED', { why: "rpc: can't find method Progress" })
      if (peer === 'silent') throw new Error('timeout')
      return [{ status: peer.replace(/\d/, '') }]
    },
    status: async () => ({ status: TrackerStatus.pinned, error: '' }),
  }
  const deps = {
    remote,
    cluster: {},
    clock: new VirtualClock(),
    logger: new MemoryLogger(),
    isTrusted: () => true,
    pinset: { get: async () => ({ ...pin, ...stored }) },
    known: () => allocations,
    nodes: () => new Map(['pinned8', 'pinned9'].map((peer) => [peer, 'shared'])),
    live: () => allocations.filter((peer) => peer !== 'down'),
  } as unknown as PinsDeps
  const [outcome] = await observePins(deps, [{ id: watchIdOf(pin), cid: pin.cid }], {})
  if (typeof outcome === 'object') expect(outcome.id === watchIdOf(pin)).toBe(outcome.type === 'pin.replicated')
  return typeof outcome === 'object' ? outcome.type : outcome
}

test.each([
  [2, 'pinned1 pinned2 failed', 'pin.replicated'],
  [2, 'pinned go', 'pin.replicated'],
  [2, 'pinned silent', undefined],
  [2, 'pinned down', undefined],
  [2, 'pinned pinning failed', undefined],
  [2, 'pinned failed', 'pin.failed'],
  [2, 'pinned8 pinned9', undefined],
  [-1, 'pinned1 pinned2 down', 'pin.replicated'],
  [-1, 'pinned down', undefined],
  [-1, 'pinned silent', undefined],
  [-1, 'down', undefined],
])('a pin with factor %i on "%s" gives %s', async (min, peers, expected) => {
  expect(await outcomeOf(min, peers)).toBe(expected)
})

test('an overwritten pin is gone', async () => {
  expect(await outcomeOf(1, 'pinned', { replicationFactorMin: 2 })).toBe('gone')
})

test('a request that is given up sends one final event, with an ID of its own', () => {
  const eventOf = (before: object | undefined, after: object) =>
    requestEventOf(
      { index: 1, key: 'r bob 1', before: before && JSON.stringify(before), value: JSON.stringify(after) },
      0,
    )?.event
  const [queued, failed, released] = [
    { status: 'queued' },
    { status: 'failed' },
    { status: 'failed', state: 'released' },
  ]
  const [retried, final] = [eventOf(queued, failed), eventOf(failed, released)]
  expect([retried, final].map((event) => event && JSON.parse(event.body))).toMatchObject([
    { type: 'request.failed', data: { final: false } },
    { type: 'request.failed', data: { final: true } },
  ])
  expect(final?.id).not.toBe(retried?.id)
  expect(eventOf(queued, released)).toEqual(final)
  expect(eventOf(released, released)).toBeUndefined()
  expect(eventOf(undefined, released), 'restored from a backup').toBeUndefined()
})
