import { ClusterError, pinOf } from '@cluster/interface'
import { defaultHistorySettings } from '@cluster/peer-kit'
import { pause } from '@cluster/runtime'
import { cidOf } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { World } from '../support/world.ts'

const MINUTE = 60_000

it('an automatic collection that fails slowly is reported, also while it rests', async () => {
  const history = { ...defaultHistorySettings, gracePeriodMs: 4 * MINUTE }
  const world = await World.start(1, { autoGc: true, history })
  onTestFinished(() => world.stop())
  const { cluster, ipfs } = world.first
  ipfs.repoGc = async function* () {
    await pause(world.clock, 40_000)
    yield* []
    throw new ClusterError('IPFS_FAILED', { why: 'input/output error' })
  }
  const cid = cidOf('a')
  ipfs.blocks.set(cid, Buffer.from('a'))
  await cluster.pin(pinOf(cid))
  await world.clock.advance(1_000)
  await cluster.unpin(cid)
  await world.clock.advance(10 * MINUTE)
  const { conditions = [] } = await world.run(cluster.overview())
  expect(conditions).toContainEqual(
    expect.objectContaining({ name: 'ClusterWorkerFailing', instance: 'collecting garbage' }),
  )
})
