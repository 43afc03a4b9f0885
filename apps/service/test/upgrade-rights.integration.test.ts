import { chownSync } from 'node:fs'
import { NEEDS_ROOT } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

it('upgrade-check tells a peer with accounts what changes for scripts that write files', async () => {
  const { write, lines } = upgradedPeer({}, '2.0.0')
  const about = async () => (await lines('files')).filter((line) => line.includes('umask 077'))
  expect(await about()).toEqual([])
  write('raft.accounts')
  expect(await about()).toEqual([expect.stringMatching(/^WARN/)])
})

it('upgrade-check warns a peer without users that runs as nobody', NEEDS_ROOT, async () => {
  const { folder, lines } = upgradedPeer({}, '2.0.0')
  expect(await lines('nobody')).toEqual([])
  chownSync(folder, 65_534, 65_534)
  expect(await lines('nobody')).toEqual([expect.stringMatching(/^WARN.*user namespace/)])
})
