import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { MB, noiseFile } from '../src/small-disk.ts'

it('new embedded peers keep a removal on a full disk, and free it by themselves later', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  await peer.configure({ 'ipfs_connector.embedded.storage_max': '20MB' })
  await cluster.startFixed()
  const [first, second] = [await noiseFile(cluster, 'first', 12 * MB), await noiseFile(cluster, 'second', 12 * MB)]
  const addAndRemove = async (path: string) => {
    const cid = (await within(20_000, [peer], () => peer.ctlOk('add', '-Q', '--wait', path))).trim()
    await peer.ctlOk('pin', 'rm', '--wait', cid)
  }
  await addAndRemove(first)
  expect((await peer.ctl('add', second)).stdout).toContain('kept for undo, which `ipfs-cluster-ctl ipfs gc` frees')
  expect((await peer.ctl('ipfs', 'gc')).stderr).toMatch(new RegExp(`^${peer.name}: freed 1[2-9] MB`))

  await peer.kill()
  await peer.configure({ 'cluster.removal_grace_period': '1s' })
  peer.start()
  await peer.ready()
  await addAndRemove(second)
  await within(20_000, [peer], async () => expect(peer.log).toContain('whose grace period has ended'))
  expect((await peer.ctl('ipfs', 'gc')).stderr).toContain('freed 0 B (0 blocks)')
})
