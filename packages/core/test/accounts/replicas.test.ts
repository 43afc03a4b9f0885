import { account } from '@cluster/account-service/harness'
import { ClusterError } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { Peers } from '../history/peers.ts'

const cid = cidOf('content')

/** Returns the status of a request for `count` replicas after a minute. */
async function statusAfterAMinute(peers: Peers, count: number) {
  const bob = await peers.run(account(peers.at(0).cluster, 'bob'))
  const wanted = { cid, replicationFactorMin: count, replicationFactorMax: count }
  const { id } = await peers.run(bob.requests.create(wanted))
  await peers.pass(60_000)
  return (await peers.run(bob.requests.get(id))).status
}

it.each([
  ['separate IPFS nodes', 'other', 'pinned'],
  ['one IPFS node', 'node', 'pinning'],
])('a request for two replicas on two peers with %s', async (_, node, status) => {
  const peers = await Peers.start(2)
  peers.ipfs(0).peerId = 'node'
  peers.ipfs(1).peerId = node
  for (const { ipfs } of peers.disks) ipfs.blocks.set(cid, Uint8Array.of(1))
  await peers.pass(60_000)
  expect(await statusAfterAMinute(peers, 2)).toBe(status)
})

it.each([true, false])('a request that Kubo rejects fails unless an embedded node can take it: %s', async (can) => {
  const peers = await Peers.start(2)
  const [kubo, other] = [peers.ipfs(0), peers.ipfs(1)]
  await peers.stop(1)
  Object.assign(other, { isEmbedded: can })
  await peers.resume(1)
  kubo.repo = { repoSize: 0n, storageMax: 10n ** 12n }
  kubo.failingPins.set(cid, new ClusterError('IPFS_REJECTED', { why: 'invalid JSON' }))
  other.stuck.add(cid)
  await peers.pass(60_000)
  expect((await statusAfterAMinute(peers, 1)) === 'failed').toBe(!can)
})

it.each([
  [3, 'pinned'],
  [2, 'pinning'],
])('a request for all of %i peers, of which one has lost its IPFS node, is %s', async (count, status) => {
  const peers = await Peers.start(count)
  for (const { ipfs } of peers.disks) ipfs.blocks.set(cid, Uint8Array.of(1))
  peers.ipfs(1).away = true
  await peers.pass(60_000)
  expect(await statusAfterAMinute(peers, -1)).toBe(status)
})
