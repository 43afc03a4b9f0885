import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText, cidOf, pin, pinnedEverywhere } from '../src/pins.ts'

it('unretrievable pins delay neither adds nor content that a member holds, and fail at pin_timeout', async () => {
  await using first = await Kubo.start()
  await using second = await Kubo.start()
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: { kubo: first.api } })
  await cluster.addPeer({ ipfs: { kubo: second.api } })
  const { peers } = cluster
  for (const each of peers) {
    await each.configure({
      // With only one pin operation at a time, it takes 25 minutes to try each unretrievable pin once.
      'pin_tracker.stateless.concurrent_pins': 1,
      'ipfs_connector.ipfshttp.connect_swarms_delay': '1s',
      'ipfs_connector.ipfshttp.pin_timeout': '6s',
    })
  }
  await cluster.startFixed()
  const onMember = async (name: string) => {
    const file = join(cluster.folder, name)
    await writeFile(file, Buffer.alloc(600_000, name))
    return second.ipfs('add', '-Q', file)
  }
  const held = [await onMember('one'), await onMember('two')]
  const burst = (from: number) =>
    Promise.all(Array.from({ length: 150 }, (_, i) => pin(peer, cidOf(`nowhere ${from + i}`))))

  await burst(0)
  const [added] = await Promise.all([addText(peer, 'added', 'added'), ...held.map((cid) => pin(peer, cid))])
  await burst(150)
  for (const cid of [added, ...held]) await pinnedEverywhere(peer, cid, peers)

  await within(20_000, peers, async () => {
    expect(await peer.ctlOk('status', '--local', '--filter', 'pin_error')).toContain(
      'no reachable IPFS node seems to have the content',
    )
  })
  expect(await peer.ctlOk('pin', 'explain', cidOf('nowhere 150'))).toContain('for a search slot')
})
