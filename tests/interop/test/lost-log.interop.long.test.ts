import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { needsGo } from '../src/go-program.ts'
import { equalPinsets, goLeader, MixedCluster } from '../src/mixed.ts'
import { pin } from '../src/rest.ts'

needsGo()

it('our peer leaves a Go-led cluster after losing its log, and rejoins automatically', async () => {
  await using cluster = await MixedCluster.create()
  const group = await cluster.bootstrapGoPeers(2)
  const leader = await goLeader(group)
  const ours = await cluster.joinOurs(leader)
  await pin(ours, cidOf('before'))
  await ours.stop()
  await rm(join(ours.setup.folder, 'raft'), { recursive: true })
  await pin(leader, cidOf('while it was off'))
  expect(await leader.leads()).toBe(true)

  ours.start()
  await ours.ready()
  expect(ours.log).toContain('this peer was removed from the peerset and can now rejoin without its log')
  await pin(ours, cidOf('after'))
  const pins = await cluster.within(5_000, () => equalPinsets([...group, ours]))
  expect(pins.size).toBe(3)
  expect((await leader.raft()).servers[ours.id]).toBe('Voter')
})

it('a fixed peerset bootstraps when Go peers are not a majority of it', async () => {
  await using cluster = await MixedCluster.create()
  const go = await cluster.addGo('gopeer')
  const ours = [await cluster.addOurs(), await cluster.addOurs()]
  const [first, second] = ours
  if (!first || !second) throw new Error('two peers')
  const all = [go, ...ours]
  for (const peer of ours) {
    await peer.configure({
      'consensus.raft.init_peerset': all.map(({ id }) => id),
      'cluster.peer_addresses': all.filter((other) => other !== peer).map(({ address }) => address),
    })
  }
  await go.found(all)
  for (const peer of ours) peer.start()
  await Promise.all(ours.map((peer) => peer.ready()))
  await pin(first, cidOf('from ours'))
  const pins = await cluster.within(10_000, () => equalPinsets(all))
  expect(pins.size).toBe(1)
})
