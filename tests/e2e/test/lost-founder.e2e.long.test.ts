import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { PLAIN } from '../src/elections.ts'
import { cidOf, expectAllWith, expectPins, pin, pinSome } from '../src/pins.ts'
import { state } from '../src/state.ts'

const BEFORE = cidOf('before the loss')

it('a cluster formed by joining readmits its initial peer after it lost its log, as a follower rather than a single-peer leader', async () => {
  // Add latency, so that an election could happen while the leader is still sending its log to the rejoining peer.
  // The leader's first message only has entries from when the initial peer was the sole member.
  await using test = await TestCluster.create({ delayMs: 50 })
  const peers = await test.addPeers(3, PLAIN)
  const [founder, second, third] = peers
  if (!founder || !second || !third) throw new Error('three peers')
  founder.start()
  await founder.ready()
  const cids = await pinSome(founder, 'early', 1_100)
  for (const peer of [second, third]) {
    peer.start({ args: ['--bootstrap', founder.address] })
    await peer.ready()
  }
  await founder.kill()
  await rm(join(founder.setup.folder, 'raft'), { recursive: true })
  cids.push(...(await pinSome(second, 'while it was off')))

  founder.start({ args: ['--bootstrap', second.address], isSupervised: true })
  await expectAllWith(peers, cids)
  expect(founder.log).toContain('lists this peer as a member, but its log is missing')
  await pin(founder, cidOf('through it'))
  await within(5_000, peers, () => expectPins(second, [cidOf('through it')]))
})

it('a peer with a restored pinset does not give it up for the peer that its --bootstrap names', async () => {
  await using test = await TestCluster.create()
  const [named, restored] = await test.addPeers(2, PLAIN)
  if (!named || !restored) throw new Error('two peers')
  const pins = JSON.stringify({ cid: BEFORE, type: 'pin', max_depth: -1 })
  expect((await restored.service(['state', 'import', '--force'], {}, pins)).code).toBe(0)
  expect(await restored.service(['state', 'export', '--old', '0'])).toMatchObject({ code: 2, stdout: '' })
  restored.start({ args: ['--bootstrap', named.address] })
  expect(await restored.exited()).not.toBe(0)
  expect(restored.log).toContain('start this peer without --bootstrap')
  // A list that includes the peer itself is the one that all members share.
  restored.start({ args: ['--bootstrap', `${named.address},${restored.address}`] })
  await restored.ready()
  await expectPins(restored, [BEFORE])
})

it('a founder that is recovered alone starts with the lost members in its --bootstrap', async () => {
  await using test = await TestCluster.create()
  const [a, b] = await test.addPeers(2, PLAIN)
  if (!a || !b) throw new Error('two peers')
  a.start()
  await a.ready()
  b.start({ args: ['--bootstrap', a.address] })
  await b.ready()
  await pin(a, BEFORE)
  await within(10_000, [a, b], () => expectGoodStart([a, b]))
  await Promise.all([a, b].map((peer) => peer.stop()))
  await state(a, ['recover', '--force'])
  a.start({ args: ['--bootstrap', b.address] })
  await a.ready()
  await expectPins(a, [BEFORE])
})
