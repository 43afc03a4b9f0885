import { expect, it } from 'vitest'
import { follow, MB, second, start, store, world } from './moving.ts'

it('the drain of a stopped peer with the only replica asks for that peer, and not for an unpin', async () => {
  await start(3)
  const [cid = ''] = await store(1, MB, [second])
  for (const i of [0, 2]) world.peer(i).ipfs.stuck.add(cid)
  world.crash(1)
  const { seen } = follow(world.first.cluster.peerDrain(second))
  await world.clock.advance(60_000)
  const stalls = seen.flatMap(({ stall }) => stall ?? [])
  expect(stalls.at(-1)?.cause).toContain(`${second} confirms no replicas`)
  expect(stalls.filter(({ fix }) => fix.includes('unpin'))).toEqual([])
})
