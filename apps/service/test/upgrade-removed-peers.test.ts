import { expect, it } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

it('tells only a peer with accounts that peers will need an invitation after a removal', async () => {
  const { write, lines } = upgradedPeer({}, '2.0.0')
  expect(await lines('removals')).toEqual([])
  write('raft.accounts')
  expect(await lines('removals')).toEqual([expect.stringMatching(/^WARN.*peers invite.*rotate/s)])
})
