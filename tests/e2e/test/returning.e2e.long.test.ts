import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText, pinnedEverywhere, unpin } from '../src/pins.ts'

it('an embedded node that catches up by snapshot frees unpinned content, and orphans only on request', async () => {
  await using cluster = await TestCluster.create()
  const [first, peer] = await cluster.addPeers(2)
  if (!first || !peer) throw new RangeError('two peers')
  await first.configure({
    'consensus.raft.snapshot_threshold': 1,
    'consensus.raft.snapshot_interval': '100ms',
    'consensus.raft.trailing_logs': 1,
  })
  await cluster.startFixed()
  const { peers } = cluster
  const add = (text: string) => addText(first, 'file', text, '&cid-version=1')
  const [needed, unpinned] = await Promise.all([add('needed'), add('unpinned')])
  for (const cid of [needed, unpinned]) await pinnedEverywhere(first, cid, peers)
  let collected = ''
  const expectCollected = (cid: string) =>
    within(20_000, peers, async () => {
      collected += await peer.ctlOk('ipfs', 'gc', '--local')
      expect(collected).toContain(cid)
    })

  await first.ctlOk('peers', 'rm', '--allow-one-copy', peer.id)
  await peer.exited()
  const snapshots = ({ setup }: Peer) => readdir(join(setup.folder, 'raft', 'snapshots'))
  await unpin(first, unpinned)
  const before = await snapshots(first)
  await within(20_000, peers, async () => {
    await unpin(first, await add('moves the log on'))
    expect((await snapshots(first)).filter((name) => before.includes(name))).toEqual([])
  })
  peer.start({ args: ['--bootstrap', first.address] })
  await peer.ready()
  await within(20_000, peers, async () => expect(peer.log).toMatch(new RegExp(`IPFS: unpinned.*${unpinned}`)))
  await peer.stop()
  expect(await snapshots(peer)).not.toEqual([])

  // Run the peer alone: in a larger cluster, a freshly started peer collects no garbage for a minute.
  await peer.service(['state', 'cleanup', '--force'])
  await peer.configure({ 'consensus.raft.init_peerset': [] })
  peer.start()
  await within(20_000, peers, async () => expect(peer.log).toContain('that are not in the pinset: 1. They are kept'))
  await expectCollected(unpinned)
  expect(collected).not.toContain(needed)
  await peer.ctlOk('pin', 'add', '--wait', '--replication', '1', '--allocations', peer.id, needed)
  await peer.ctlOk('pin', 'rm', needed)
  await expectCollected(needed)
})
