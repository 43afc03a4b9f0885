import { cid, follow, NamingIpfs, name, PATH, record } from '@cluster/account-service/harness'
import { blocks, directory, leaf } from '@cluster/replica/harness'
import { until } from '@cluster/testkit/harness'
import { expect, it } from 'vitest'
import { virtualPeer } from '../support/virtual-peer.ts'

async function setUp(keep = 2) {
  const ipfs = new NamingIpfs()
  const { cluster } = await virtualPeer({ ipfs, settings: { cluster: { ipnsFollowIntervalMs: 5 } } })
  const failures = async () =>
    (await cluster.conditions()).present.flatMap((each) => (each.name === 'ClusterFollowFailing' ? each.summary : []))
  return { cluster, ipfs, failures, ...(await follow(cluster, ipfs, keep)) }
}

it('ignores an older record, even if the newer one had the same CID', async () => {
  const { publish, cids, failures, requests } = await setUp()
  await publish(1, 9)
  await publish(2, 8)
  await expect(requests.follow?.(PATH, { name })).rejects.toThrow('9 was seen before')
  expect(await cids()).toEqual([cid(1)])
  expect(await failures()).toEqual([expect.stringContaining('sequence number 8')])
  await requests.set({ name, cid: cid(2) })
  expect(await failures()).toEqual([])
})

it('reports failing lookups until one succeeds', async () => {
  const { ipfs, rounds, publish, cids, failures } = await setUp()
  ipfs.answer = () => Promise.reject(new Error('no record'))
  await rounds()
  expect([await cids(), await failures()]).toEqual([[cid(1)], [`"docs" cannot follow ${PATH}: no record`]])
  await publish(1)
  expect(await failures()).toEqual([])
})

it('keeps a version that undo has brought back when only the sequence number changes', async () => {
  const { cluster, publish, pinned, cids, failures } = await setUp(1)
  await publish(2).then(pinned)
  await until(async () => expect(await cluster.operations()).toHaveLength(1))
  await Array.fromAsync(cluster.undo((await cluster.operations())[0]?.operation ?? ''))
  expect(await cids()).toEqual([2, 1].map(cid))
  await publish(2, 9)
  await publish(3, 8)
  expect([await cids(), await failures()]).toEqual([[2, 1].map(cid), [expect.stringContaining('9 was seen before')]])
})

it('keeps the version of a site if the name leads to a secret', async () => {
  const { cluster, ipfs, cids, rounds, failures } = await setUp()
  ipfs.blocks.set(cid(1), Buffer.from('version 1'))
  await cluster.sites.set({ name })
  const secret = `${directory(['.env', leaf('key')])}`
  for (const [each, data] of blocks) ipfs.blocks.set(each, data)
  ipfs.answer = async () => ({ ...record(2), cid: secret })
  await rounds()
  expect([await cids(), await failures()]).toEqual([[cid(1)], [expect.stringContaining('".env"')]])
})
