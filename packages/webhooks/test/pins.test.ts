import { peerIdAt, World } from '@cluster/core/harness'
import { type Pin, pinOf } from '@cluster/interface'
import { lacking } from '@cluster/peer-kit/harness'
import { cidOf } from '@cluster/testkit'
import { expect, onTestFinished, test } from 'vitest'
import { observePins, requestEventOf, watchIdOf } from '../src/pins.ts'

/** Each peer is named after its answer. `pinned8` and `pinned9` share an IPFS node. */
async function outcomeOf(min: number, peers: string, stored: Partial<Pin> = {}): Promise<string | undefined> {
  const roles = peers.split(' ')
  const world = await World.start(roles.length + 1, { disableRepinning: true })
  onTestFinished(() => world.stop())
  const allocations = min < 0 ? [] : roles.map((_, i) => peerIdAt(i + 1))
  const pin = { ...pinOf(cidOf('a')), replicationFactorMin: min, replicationFactorMax: allocations.length || -1 }
  const written = await world.first.cluster.pin({ ...pin, allocations })
  for (const [i, role] of roles.entries()) {
    const { local, ipfs } = world.peer(i + 1)
    const status = (['pinned', 'pinning', 'failed'] as const).find((each) => role.startsWith(each))
    const error = role === 'go' ? lacking('Progress') : new Error('timeout')
    Object.assign(local, { progress: async () => (status ? [{ status }] : Promise.reject(error)) })
    if (/[89]/.test(role)) ipfs.peerId = 'shared'
    if (role === 'down') world.crash(i + 1)
  }
  await world.clock.advance(60_000)
  // The peer that asks holds nothing.
  world.members.shift()
  const { cluster, logger } = world.first
  const deps = { cluster, clock: world.clock, logger, pinset: { get: async () => ({ ...written, ...stored }) } }
  const id = watchIdOf(written)
  const [outcome] = await observePins(deps, [{ id, cid: pin.cid }], {})
  if (typeof outcome === 'object') expect(outcome.id === id).toBe(outcome.type === 'pin.replicated')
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
