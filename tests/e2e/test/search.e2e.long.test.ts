import { once } from 'node:events'
import { mkdir, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'

const EMBEDDED = 'ipfs_connector.embedded'
const WAIT = ['--wait', '--wait-timeout', '30s']

async function nodeOf(peer: Peer): Promise<{ id: string; addresses: string[] }> {
  return JSON.parse(await peer.ctlOk('--enc', 'json', 'id')).ipfs
}

/** A public node outside the cluster. */
async function startStranger(cluster: TestCluster, peering: readonly string[] = []): Promise<Peer> {
  const peer = await cluster.addPeer()
  await peer.configure({ [`${EMBEDDED}.network`]: 'public', [`${EMBEDDED}.peering`]: peering })
  await cluster.startFixed([peer])
  return peer
}

/** Uploads a folder with the file `1.json`. */
async function upload(peer: Peer, name: string, ...flags: string[]): Promise<string> {
  const folder = join(peer.setup.folder, name)
  await mkdir(folder)
  await writeFile(join(folder, '1.json'), name)
  return (await peer.ctlOk('add', '-r', '-Q', ...flags, folder)).trim()
}

it('with a member stopped, embedded peers fetch what users pin, and search for no upload', async () => {
  await using outside = await TestCluster.create()
  await using clients = await TestCluster.create()
  await using cluster = await TestCluster.create()
  const provider = await startStranger(outside)
  const [early, bare, root] = [await upload(provider, 'a'), await upload(provider, 'b'), await upload(provider, 'c')]
  const { id: ID, addresses: Addrs } = await nodeOf(provider)
  const asked: string[] = []
  const router = createServer(({ url = '' }, response) => {
    asked.push(url)
    response.end(JSON.stringify({ Providers: [{ ID, Addrs }] }))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => router.close().closeAllConnections())
  await once(router, 'listening')
  const [first, second, third] = (await cluster.addPeers(3)) as [Peer, Peer, Peer]
  for (const peer of cluster.peers)
    await peer.configure({
      [`${EMBEDDED}.network`]: 'private',
      [`${EMBEDDED}.routers`]: [`http://127.0.0.1:${(router.address() as AddressInfo).port}`],
      [`${EMBEDDED}.allow_private_addresses`]: true,
      'cluster.replication_factor_min': 1,
      'cluster.replication_factor_max': 1,
      'cluster.disable_repinning': true,
    })
  await cluster.startFixed()
  const onFirst = ['--allocations', first.id]
  const isPinned = async (cid: string) => /PINNED/.test(await first.ctlOk('status', cid))
  const secret = await upload(third, 'secret', '--cid-version', '1', '--allocations', third.id, '--wait')
  await first.ctlOk('pin', 'add', '--no-status', ...onFirst, early)
  await third.stop()
  for (const peer of [first, second]) await peer.stop()
  for (const peer of [first, second]) await peer.configure({ [`${EMBEDDED}.network`]: 'fetching' })
  for (const peer of [first, second]) peer.start()
  for (const peer of [first, second]) await peer.ready()

  await expect.poll(() => isPinned(early), { timeout: 30_000, interval: 1_000 }).toBe(true)
  await second.ctlOk('pin', 'add', '--no-status', '--replication', '2', secret)
  await first.ctlOk('pin', 'add', ...WAIT, ...onFirst, bare)
  await second.ctlOk('pin', 'add', ...WAIT, '--allocations', second.id, `ipfs://${root}/1.json`)

  // No router knows this client, and its request names no origin.
  const client = await startStranger(clients, [...(await nodeOf(first)).addresses, ...(await nodeOf(second)).addresses])
  const cid = await upload(client, 'd')
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ cid }) }
  expect((await fetch(`http://127.0.0.1:${first.setup.ports.pinsvc}/pins`, request)).status).toBe(202)
  await expect.poll(() => isPinned(cid), { timeout: 30_000, interval: 1_000 }).toBe(true)

  const advice = `pin edit ${secret} --metadata pin-search=always`
  await expect.poll(() => first.ctlOk('pin', 'explain', secret), { timeout: 30_000, interval: 1_000 }).toContain(advice)
  expect(asked.join()).not.toContain(secret)
  await first.ctlOk(...advice.split(' '))
  await expect.poll(() => asked.join(), { timeout: 30_000 }).toContain(secret)
}, 180_000)
