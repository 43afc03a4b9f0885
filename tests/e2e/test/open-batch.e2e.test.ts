import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText } from '../src/pins.ts'

it('a check and a drain of a crdt peer include the pins in its open batch', async () => {
  await using cluster = await TestCluster.create()
  const asked = await cluster.addPeer({ consensus: 'crdt' })
  const batching = await cluster.addPeer({ consensus: 'crdt', initArgs: ['--peers', asked.address] })
  for (const peer of cluster.peers) {
    await peer.configure({
      'consensus.crdt.trusted_peers': ['*'],
      'consensus.crdt.batching': { max_batch_size: 1_000, max_batch_age: '1h' },
    })
    peer.start()
    await peer.ready()
  }
  await within(30_000, cluster.peers, async () => expect(await asked.ctlOk('peers', 'ls')).toContain(batching.id))
  const add = (text: string) => addText(batching, text, text, `&replication=1&user-allocations=${batching.id}`)

  const checked = await add('checked')
  const { code, stdout } = await asked.ctl('peers', 'check', '--wipe', batching.id)
  expect([code, stdout]).toEqual([4, expect.stringContaining(checked)])

  const drained = await add('drained')
  await asked.ctlOk('peers', 'drain', batching.id)
  await batching.ctlOk('peers', 'check', '--wipe', batching.id)
  await batching.kill()
  expect(await asked.ctlOk('cat', drained)).toBe('drained')
})
