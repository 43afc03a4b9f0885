import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

const limitOf = (peer: LibraryPeer) => peer.running.cluster.peerStatus().quorum?.maxVoters

it("a new cluster has five voters at most, whatever a joining peer's setting says", async () => {
  const [a, b] = await Promise.all([LibraryPeer.create(), LibraryPeer.create()])
  await a.start()
  await b.start({ bootstrap: [a.address], settings: { maxVoters: 1 } })
  await eventually(() => b.running.cluster.peerStatus().role === 'follower')
  expect([a, b].map(limitOf)).toEqual([5, 5])
})

it('an existing cluster gets no limit from a new peer that joins and leads, but does when it is set', async () => {
  const [a, b] = await Promise.all([LibraryPeer.create(), LibraryPeer.create()])
  await a.start()
  await a.stop()
  // Earlier releases do not write this file.
  a.wipe('raft/voters.json')
  await a.start()
  await b.start({ bootstrap: [a.address] })
  await eventually(() => a.running.raft.status().committedConfiguration.servers.every((s) => s.suffrage === 'voter'))
  await a.running.raft.transferLeadership(b.id)
  await b.pin('led by the new peer')
  expect([a, b].map(limitOf)).toEqual([undefined, undefined])

  await a.stop()
  await eventually(() => !b.running.raft.isLeader)
  await a.start({ settings: { maxVoters: 3 } })
  await eventually(() => limitOf(b) === 3)
})
