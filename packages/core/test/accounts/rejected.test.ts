import { account } from '@cluster/account-service/harness'
import { ClusterError, pinOf } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Peers } from '../history/peers.ts'

it('content that Kubo rejects is kept while it is requested, and does not hold up the collection', async () => {
  const peers = await Peers.start(3)
  const cid = cidOf('malformed')
  for (const { ipfs } of peers.disks) {
    ipfs.blocks.set(cid, Uint8Array.of(1))
    ipfs.failingPins.set(cid, new ClusterError('IPFS_REJECTED', { why: 'invalid JSON' }))
  }
  const bob = await peers.run(account(peers.at(0).cluster, 'bob'))
  await peers.run(bob.pin(pinOf(cid)))
  await peers.pass(65_000)
  const [result] = await peers.run(peers.at(0).cluster.repoGc({ local: true }))
  expect([result?.error, peers.ipfs(0).kept]).toEqual(['', [cid]])
})

it('a request does not fail while its pin moves away from a Kubo that rejects it', async () => {
  const peers = await Peers.start(2)
  const cid = cidOf('malformed')
  Object.assign(peers.ipfs(1), { isEmbedded: true })
  peers.ipfs(0).failingPins.set(cid, new ClusterError('IPFS_REJECTED', { why: 'invalid JSON' }))
  const { cluster } = peers.at(0)
  const bob = await peers.run(account(cluster, 'bob'))
  const once = { replicationFactorMin: 1, replicationFactorMax: 1 }
  await peers.run(cluster.pin(pinOf(cid, { ...once, userAllocations: peers.ids.slice(0, 1) })))
  const { id } = await peers.run(bob.requests.create({ cid, ...once }))
  let status = 'queued'
  for (let i = 0; i < 300 && status !== 'pinned' && status !== 'failed'; i++) {
    await peers.pass(200)
    status = (await peers.run(bob.requests.get(id))).status
  }
  expect(status).toBe('pinned')
})
