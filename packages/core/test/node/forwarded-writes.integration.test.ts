import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

it('a follower keeps the condition of a write for a leader that it has not identified', async () => {
  // These libp2p nodes lack the identify service.
  const peers = await LibraryPeer.three()
  const follower = peers.find(({ running }) => running.cluster.peerStatus().role !== 'leader')
  const cid = cidOf('first')
  let attempts = 0
  await follower?.running.consensus.logPin(async () => {
    if (++attempts > 1) return undefined
    await follower.pin('first')
    return pinOf(cid, { name: 'stale' })
  })
  expect(await follower?.names()).toEqual(['first'])
})
