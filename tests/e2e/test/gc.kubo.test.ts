import { Kubo } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { blockOf, chunkOf, labelsOf, sharded } from '../src/contents.ts'
import type { Peer } from '../src/peer.ts'
import { PeerWithKubo } from '../src/peer-with-kubo.ts'
import { allocations, pin } from '../src/pins.ts'
import { rawCid, untilLeasesEnd } from '../src/stored-blocks.ts'
import { destinationOf, untilStored, upload } from '../src/uploads.ts'

/** Enough files that Kubo can be stopped before it has pinned them all. */
const FILES = 1_000

/** Adds many small files in one request, each with its own pin. Returns their CIDs once all are acknowledged. */
async function addMany(peer: Peer, count: number, query = ''): Promise<string[]> {
  const form = new FormData()
  for (let i = 0; i < count; i++) form.append('file', new Blob([`the only copy of ${i}`]), `${i}.txt`)
  const response = await fetch(`${peer.restUrl}/add?stream-channels=false&raw-leaves=true&cid-version=1${query}`, {
    method: 'POST',
    body: form,
  })
  const body = await response.text()
  expect(response.status, body).toBe(200)
  return JSON.parse(body).map(({ cid }: { cid: string }) => cid)
}

/** Returns the CIDs whose blocks this Kubo does not have. */
async function goneFrom(kubo: Kubo, cids: readonly string[]): Promise<string[]> {
  const here = new Set((await kubo.ipfs('refs', 'local')).split('\n'))
  return cids.filter((cid) => !here.has(cid))
}

/** Retries garbage collection until it succeeds, like a boot script that frees disk space. */
const collect = (peer: Peer) =>
  within(60_000, [peer], async () => {
    const { code, stdout, stderr } = await peer.ctl('ipfs', 'gc', '--local')
    expect(`${code} ${stdout}${stderr}`).toMatch(/^0 /)
    expect(stdout).not.toContain('ERROR')
  })

/**
 * Adds files and kills Kubo as soon as it has stored their blocks. The cluster acknowledges the files, but Kubo has not
 * pinned them yet.
 */
async function addWithoutPins({ kubo, peer }: Pick<PeerWithKubo, 'kubo' | 'peer'>, query = ''): Promise<string[]> {
  const adding = addMany(peer, FILES, query)
  // Wait for the first pin in the pinset: an add stores all of its blocks before it writes any pin.
  await within(30_000, [peer], async () => expect((await allocations(peer)).size).toBeGreaterThan(0))
  await kubo.kill()
  return adding
}

describe('garbage collection with a real Kubo', () => {
  it('keeps adds that are waiting for their pin when both Kubo and the peer restart', async () => {
    await using one = await PeerWithKubo.start()
    const { kubo, peer } = one
    const cids = await addWithoutPins(one)
    await peer.kill()
    await kubo.restart()
    peer.start()
    await collect(peer)
    expect(await goneFrom(kubo, cids)).toEqual([])
  })

  it('keeps them when only Kubo was down', async () => {
    await using one = await PeerWithKubo.start()
    const { kubo, peer } = one
    const cids = await addWithoutPins(one)
    await kubo.restart()
    await collect(peer)
    expect(await goneFrom(kubo, cids)).toEqual([])
  })

  it('keeps a running upload, and a whole shard that links to a missing block, even with unpin_disable', async () => {
    await using one = await PeerWithKubo.start({
      'ipfs_connector.ipfshttp.pin_timeout': '10s',
      'ipfs_connector.ipfshttp.unpin_disable': true,
    })
    const { kubo, peer } = one
    const labels = labelsOf('chunk', 4)
    const [lost = '', besideLost = '', ...lastShard] = labels.map((label) => blockOf(chunkOf(label)).cid)
    const until = () => untilStored(destinationOf(one), labels.slice(0, 1)).then(() => peer.ctlOk('ipfs', 'gc'))
    const { cid } = await upload(peer, sharded('file', labels, 2), { pause: { at: 0.6, until } })
    expect(await goneFrom(kubo, [lost, besideLost, ...lastShard])).toEqual([])
    await untilLeasesEnd(kubo)
    await kubo.ipfs('pin', 'rm', ...(await kubo.ipfs('pin', 'ls', '--type=recursive', '--quiet')).trim().split('\n'))
    await kubo.ipfs('block', 'rm', lost)
    await peer.ctlOk('ipfs', 'gc', '--force')
    expect(await goneFrom(kubo, [besideLost, ...lastShard, rawCid(cid)])).toEqual([besideLost])
    await untilLeasesEnd(kubo)
  })

  it('keeps adds whose pins are reallocated before Kubo has pinned them', async () => {
    await using cluster = await TestCluster.create()
    await using first = await Kubo.start()
    await using second = await Kubo.start()
    const from = await cluster.addPeer({ ipfs: { kubo: first.api } })
    const to = await cluster.addPeer({ ipfs: { kubo: second.api } })
    for (const peer of cluster.peers) {
      await peer.configure({ 'informer.disk.metric_ttl': '5s', 'ipfs_connector.ipfshttp.connect_swarms_delay': '1s' })
    }
    await cluster.startFixed()
    const site = { kubo: first, peer: from }
    const cids = await addWithoutPins(site, `&replication=1&user-allocations=${from.id}`)
    // While its IPFS daemon is down, the first peer reports no free space. Pinning a CID again therefore allocates it
    // to the second peer.
    await within(30_000, cluster.peers, async () => {
      await pin(to, cids.at(-1) ?? '', '?replication=1')
      expect(await to.ctlOk('pin', 'ls', cids.at(-1) ?? '')).toContain(to.id)
    })
    for (let i = 0; i < FILES; i += 50)
      await Promise.all(cids.slice(i, i + 50).map((cid) => pin(to, cid, '?replication=1')))
    await first.restart()
    await collect(from)
    expect(await goneFrom(second, await goneFrom(first, cids)), 'lost').toEqual([])
    await within(60_000, cluster.peers, async () => expect(await goneFrom(second, cids)).toEqual([]))
  })
})
