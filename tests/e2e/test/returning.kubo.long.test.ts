import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { PUBLIC_BACKUPS } from '@cluster/interface'
import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText, pinnedEverywhere, unpin } from '../src/pins.ts'

it('a rejoining peer releases the pins that it no longer needs, and nothing else', async () => {
  await using kubo = await Kubo.start()
  const listPins = async () => (await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')).split('\n')
  const initial = await listPins()
  await using cluster = await TestCluster.create()
  const [first, second] = await cluster.addPeers(2)
  if (!first || !second) throw new RangeError('two peers')
  const peer = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await cluster.startFixed()
  // Each removal leaves a private cluster. Kubo pins the consent too.
  await first.ctlOk('public-backups', 'allow')
  initial.push(PUBLIC_BACKUPS.cid)
  const { peers } = cluster
  const add = async (text: string) => {
    const cid = await addText(first, 'file', text)
    await pinnedEverywhere(first, cid, peers)
    return cid
  }
  const pinsOfKubo = async () => (await listPins()).filter((cid) => !initial.includes(cid)).sort()
  const expectPins = (...cids: string[]) =>
    within(20_000, peers, async () => expect(await pinsOfKubo()).toEqual(cids.sort()))
  const rejoin = async () => {
    peer.start({ args: ['--bootstrap', first.address] })
    await peer.ready()
  }
  const cleanUp = async () => {
    await peer.stop()
    expect(await peer.service(['state', 'cleanup', '--force'])).toMatchObject({ code: 0 })
  }
  const [needed, users, moved, unpinned] = await Promise.all([
    add('needed'),
    add('users'),
    add('moved'),
    add('unpinned'),
  ])

  // Case 1: the peer is removed while it is running.
  await first.ctlOk('peers', 'rm', peer.id)
  await peer.exited()
  await kubo.ipfs('pin', 'add', users)
  for (const cid of [users, unpinned]) await unpin(first, cid)
  await first.ctlOk('pin', 'add', '--replication', '1', '--allocations', first.id, moved)
  expect(await pinsOfKubo()).toEqual([needed, users, moved, unpinned].sort())
  await rejoin()
  await expectPins(needed, users)

  // Case 2: the peer is removed while it is down. Case 3: `state cleanup` is run on the peer while it is still a
  // member.
  const remove = () => peer.stop().then(() => first.ctlOk('peers', 'rm', peer.id))
  for (const leave of [remove, cleanUp]) {
    const cid = await add(`unpinned after ${leave.name}`)
    await leave()
    await unpin(first, cid)
    await rejoin()
    await expectPins(needed, users)
  }

  // A peer that starts a new cluster unpins nothing from IPFS. It lists its old pins in orphans.txt, from which they
  // can be imported.
  await cleanUp()
  await peer.configure({ 'consensus.raft.init_peerset': [] })
  peer.start()
  await within(20_000, peers, async () => expect(peer.log).toContain('that are not in the pinset: 2. They are kept'))
  const list = join(peer.setup.folder, 'raft', 'orphans.txt')
  expect((await readFile(list, 'utf8')).trim().split('\n').sort()).toEqual([needed, PUBLIC_BACKUPS.cid].sort())
  expect(await pinsOfKubo()).toEqual([needed, users].sort())
  await peer.ctlOk('pin', 'import', list)
  await pinnedEverywhere(peer, needed, [peer])
})
