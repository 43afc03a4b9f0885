import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { addText, pinnedEverywhere } from '../src/pins.ts'

it('a Kubo that is killed during pinning holds all pins soon after it restarts', async () => {
  await using other = await Kubo.start()
  await using kubo = await Kubo.start()
  await using cluster = await TestCluster.create()
  const a = await cluster.addPeer({ ipfs: { kubo: other.api } })
  const b = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  await cluster.startFixed()
  const add = (n: number) => addText(a, `${n}.txt`, `file ${n}`)
  const first = await Promise.all(Array.from({ length: 20 }, (_, n) => add(n)))
  const during = Promise.all(Array.from({ length: 20 }, (_, n) => add(20 + n)))
  await kubo.kill('SIGKILL')
  const cids = [...first, ...(await during), await add(40)]
  await kubo.restart()
  // After a restart, Kubo has no connections until its cluster peer connects it to the other IPFS nodes. The timeout
  // below is shorter than `connect_swarms_delay`, to check that the peer does this without waiting for that delay.
  for (const cid of cids) await pinnedEverywhere(b, cid, cluster.peers, 25_000)
  const held = new Set((await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')).split('\n'))
  expect(cids.filter((cid) => !held.has(cid))).toEqual([])
})
