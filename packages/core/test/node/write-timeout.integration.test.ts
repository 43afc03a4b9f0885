import { pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { LibraryPeer } from '../support/library-peer.ts'

it('a peer that waits indefinitely for the others still fails writes and consistent reads in time', async () => {
  const [a, b, c] = await LibraryPeer.three()
  await Promise.all([a, b, c].map((peer) => peer.stop()))
  await a.start({ waitUntilReady: false, settings: { waitForLeaderMs: 0, writeTimeoutMs: 200 } })
  await expect(a.running.consensus.logUnpin(pinOf(cidOf('late')))).rejects.toMatchObject({ code: 'NO_LEADER' })
  await expect(a.names()).rejects.toMatchObject({ code: 'NO_LEADER' })
})
