import { healthVerdictOf } from '@cluster/health'
import { ClusterError, pinOf } from '@cluster/interface'
import { expect, it, vi } from 'vitest'
import { YOUNG_MS } from '../../src/status/new-pins.ts'
import { a, MINUTE, pin, second, start, world } from '../holdings/support.ts'

/** The issues with pins that the dashboard shows. */
async function issues() {
  const verdict = healthVerdictOf(await world.run(world.first.cluster.overview()), world.clock.now())
  return verdict.issues.filter(({ name }) => name.startsWith('ClusterPins')).map(({ summary }) => summary)
}

async function expectUnchecked(): Promise<void> {
  const { cluster, logger } = world.first
  const { faults } = await world.run(cluster.replicaHealth())
  expect(faults).toMatchObject({ underReplicated: 1, unavailable: 0, unchecked: 1 })
  expect(faults).not.toHaveProperty('fewestReplicas')
  expect(await issues()).toEqual(['1 pin is not checked yet'])
  expect((await world.run(cluster.status(a))).replicas).toMatchObject({ isUnchecked: true })
  expect(cluster.alerts().map(({ name }) => name)).not.toContain('pins_unavailable')
  expect(logger.lines.filter(({ fields }) => fields?.unavailable)).toEqual([])
}

it('local content is not unavailable, however long its pin is queued', async () => {
  await start(1)
  await world.first.tracker.pause({ untilIdle: false })
  await world.first.cluster.pin(pinOf(a))
  await world.clock.advance(YOUNG_MS + MINUTE)
  await expectUnchecked()
})

it.each(['answers no calls yet', 'compares its pins'])(
  'a pin is not unavailable while its holder %s',
  async (phase) => {
    await start(2, { disableRepinning: true })
    await world.clock.advance(2_000)
    await pin(a, 1, second)
    await world.clock.advance(MINUTE)
    const { tracker, deps } = world.peer(1)
    const starting = () => {
      throw new ClusterError('STARTING', {})
    }
    if (phase === 'compares its pins') vi.spyOn(tracker, 'hasCompared', 'get').mockReturnValue(false)
    else vi.spyOn(deps.holdings.reporter, 'report').mockImplementation(starting)
    vi.spyOn(tracker, 'status').mockImplementation(starting)
    await expectUnchecked()
  },
)

it.each(['peer', 'IPFS node'])('a pin is not called lost by a count from before its %s returned', async (what) => {
  await start(2, { disableRepinning: true })
  await world.clock.advance(2_000)
  await pin(a, 1, second)
  if (what === 'peer') world.crash(1)
  else world.peer(1).ipfs.away = true
  await world.clock.advance(MINUTE)
  await world.run(world.first.cluster.replicaHealth())
  expect(await issues()).toEqual(['1 pin is unavailable'])
  const { present } = await world.run(world.first.cluster.conditions())
  expect(present.find(({ name }) => name === 'ClusterPinsUnavailable')?.fix).toContain('No reachable peer holds')
  world.revive(1)
  world.peer(1).ipfs.heal()
  expect(await issues()).toEqual(['1 pin is not checked yet'])
  await world.clock.advance(10_000)
  expect(await issues()).toEqual([])
})
