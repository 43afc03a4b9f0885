import { readdirSync } from 'node:fs'
import { account } from '@cluster/account-service/harness'
import { keyOf } from '@cluster/connector-kit'
import { type GatewaySource, PinKey, pinOf } from '@cluster/interface'
import { blocks, DagIpfs, directory, leaf } from '@cluster/replica/harness'
import { eventually, once } from '@cluster/testkit'
import type { CID } from 'multiformats/cid'
import { expect, it } from 'vitest'
import { onePeer } from '../accounts/support.ts'
import { LibraryPeer } from '../support/library-peer.ts'

const page = leaf('page')
const root = directory(['index.html', page])
const notFound = { code: 'CONTENT_NOT_FOUND' }

const textOf = async (source: GatewaySource, cid: CID | string) =>
  Buffer.from(await (await source.open(`${cid}`))(`${cid}`)).toString()

function store(node: DagIpfs): void {
  for (const cid of [root, page]) node.stored.set(keyOf(cid), blocks.get(`${cid}`) as Uint8Array)
}

it('serves the pin of another peer after both have lost their quorum', async () => {
  const peers = await Promise.all(Array.from({ length: 4 }, () => LibraryPeer.create()))
  const [gateway, holder] = peers as [LibraryPeer, LibraryPeer]
  const initPeerset = peers.map(({ address }) => address)
  store(new DagIpfs(holder.ipfs))
  await Promise.all(peers.map((peer) => peer.start({ initPeerset })))
  const pin = pinOf(`${root}`, { replicationFactorMin: 1, replicationFactorMax: 1 })
  await gateway.running.consensus.logPin({ ...pin, allocations: [holder.id] })
  await holder.running.consensus.readBarrier()
  await Promise.all(peers.slice(2).map((peer) => peer.stop()))
  const hasIndex = () => readdirSync(holder.folder, { recursive: true }).some((name) => name.includes('block-index'))
  expect(hasIndex()).toBe(false)

  const { cluster } = gateway.running
  await eventually(() => cluster.peerStatus().leader === undefined)
  expect(await textOf(cluster.gatewaySource, page)).toBe('page')
  expect([cluster.peerStatus().ready, hasIndex()]).toEqual([false, true])
})

it('a peer that was down when a link was stopped never serves it again', async () => {
  const peers = await LibraryPeer.three()
  const [first, second, third] = peers
  for (const peer of peers) store(new DagIpfs(peer.ipfs))
  await first.running.cluster.pin(pinOf(`${root}`, { metadata: { [PinKey.published]: `${root}` } }))
  const answer = async () =>
    third.running.cluster.gatewaySource.openPublished?.(`${root}`).then(
      () => 'served',
      (err) => err.code,
    )
  await eventually(async () => expect(await answer()).toBe('served'))
  await third.stop()
  await first.running.cluster.unpin(`${root}`)
  await Promise.all([first.stop(), second.stop()])

  await third.start({ waitUntilReady: false })
  const answers = new Set([await answer()])
  await first.start({ waitUntilReady: false })
  await eventually(async () => answers.add(await answer()).has(notFound.code))
  expect([...answers]).toEqual(['CATCHING_UP', notFound.code])
})

it("serves an account's pin until it is removed, although undo keeps its blocks", async () => {
  const { cluster, ipfs } = await onePeer()
  const node = new DagIpfs(ipfs)
  store(node)
  const alice = await account(cluster, 'alice')
  await alice.pin(pinOf(`${root}`))
  expect(await textOf(cluster.gatewaySource, page)).toBe('page')
  await alice.unpin(`${root}`)
  await expect(cluster.gatewaySource.open(`${page}`)).rejects.toMatchObject(notFound)
})

it('applies an imported denylist, and does not serve it', async () => {
  const { cluster, ipfs } = await onePeer()
  new DagIpfs(ipfs)
  const list = await cluster.takedowns.importList('list', once(`/ipfs/${root}\n`))
  await eventually(async () => expect((await cluster.gatewaySource.denylist()).blocks(`/ipfs/${root}`)).toBe(true))
  const options = { isLocal: false, includesRecords: true }
  await expect(cluster.gatewaySource.open('cid' in list ? list.cid : '', options)).rejects.toMatchObject(notFound)
})

it('reports the URL of the gateway that the host has, if any', async () => {
  const info = { url: 'https://example.net', hasSubdomains: true }
  const host = { addresses: () => [], bandwidth: () => new Map(), gateway: () => info }
  expect((await onePeer({ host })).cluster.gateway()).toEqual(info)
  expect((await onePeer()).cluster.gateway()).toEqual({ url: undefined, hasSubdomains: false })
})
