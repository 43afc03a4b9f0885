import { expect, it, onTestFinished, vi } from 'vitest'
import { PEERS, World } from '../support/world.ts'

it('a peer is not safe to stop while another voter answers, but is down for raft', async () => {
  const world = await World.start(3)
  onTestFinished(() => world.stop())
  const check = async () => (await world.run(world.first.cluster.peerCheck(PEERS[1]))).stop
  expect(await check()).toMatchObject({ isSafe: true })
  const { consensus } = world.first.deps
  const quorum = { voters: world.members, down: [PEERS[2]], failureTolerance: 0 }
  const status = { ...consensus.status(), quorum }
  vi.spyOn(consensus, 'status').mockReturnValue(status)
  expect(await check()).toMatchObject({ isSafe: false, reasons: [expect.stringContaining('no quorum')] })
})
