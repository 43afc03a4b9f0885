import { expect, it } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

it("tells only a peer with accounts that they can no longer pin each other's uploads", async () => {
  const { write, lines } = upgradedPeer({})
  expect(await lines('accounts')).toEqual([])
  write('raft.accounts')
  expect(await lines('accounts')).toEqual([expect.stringContaining('unpublished upload')])
})
