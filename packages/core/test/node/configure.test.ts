import { pinOf } from '@cluster/interface'
import { cidOf, settle } from '@cluster/testkit'
import { afterEach, expect, it } from 'vitest'
import { TagsInformer } from '../../src/membership/monitor/informer/tags.ts'
import { testSettings, World } from '../support/world.ts'

let world: World
afterEach(() => world.stop())

it('applies new replication factors to the next pin, and a new interval immediately', async () => {
  world = await World.start(3, { pinRecoverIntervalMs: 3_600_000 })
  const { cluster, deps } = world.first
  let runs = 0
  deps.tracker.recoverAll = async function* () {
    runs++
    yield []
  }
  const settings = { ...testSettings, replicationFactorMin: 1, replicationFactorMax: 2, pinRecoverIntervalMs: 60_000 }
  const needingRestart = { peername: 'another', followerMode: true }
  deps.tasks.configure({ ...settings, ...needingRestart })
  await settle()
  expect(runs).toBe(1)
  await world.clock.advance(120_000)
  expect(runs).toBe(3)
  const pin = await cluster.pin(pinOf(cidOf('a')))
  expect(pin).toMatchObject({ replicationFactorMin: 1, replicationFactorMax: 2 })
  expect(deps.settings.peername).toBe('peer0')
})

it('publishes changed tags with the next metrics', async () => {
  world = await World.start(1)
  const { deps } = world.first
  const informer = new TagsInformer({ metric_ttl: 30_000, tags: { group: 'a' } }, deps)
  informer.configure({ tags: { group: 'b', region: 'eu' } })
  expect((await informer.metrics()).map(({ name, value }) => `${name}=${value}`)).toEqual([
    'tag:group=b',
    'tag:region=eu',
  ])
  informer.configure({ tags: {} })
  expect(informer.names).toEqual(['tag:none'])
})
