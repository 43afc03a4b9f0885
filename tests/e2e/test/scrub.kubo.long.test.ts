import { randomBytes } from 'node:crypto'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { pinnedEverywhere } from '../src/pins.ts'

interface Scrub {
  completed_at: string | null
  corrupt_blocks: number
  repaired_blocks: number
}

async function scrubOf(peer: Peer): Promise<Scrub | undefined> {
  const { peers } = JSON.parse(await (await fetch(`${peer.restUrl}/overview`)).text())
  return peers.find((each: { peer: string }) => each.peer === peer.id)?.scrub
}

async function addRandom(cluster: TestCluster, through: Peer, size: number) {
  const file = join(cluster.folder, 'content')
  const bytes = randomBytes(size)
  await writeFile(file, bytes)
  const cid = (await through.ctlOk('add', '--quieter', '--chunker', 'size-4096', file)).trim()
  await pinnedEverywhere(through, cid, cluster.peers)
  return { cid, bytes }
}

it('a corrupt leaf and a lost blocks directory are found and repaired without any command', async () => {
  await using kubo = await Kubo.start()
  await using cluster = await TestCluster.create()
  const withKubo = await cluster.addPeer({ ipfs: { kubo: kubo.api } })
  const embedded = await cluster.addPeer()
  const peers = [withKubo, embedded]
  // A scrub is then due at each start.
  for (const peer of peers) await peer.configure({ 'cluster.scrub_interval': '1s' })
  await cluster.startFixed()
  const large = await addRandom(cluster, embedded, 200 * 4_096)
  for (let i = 0; i < 3; i++) await addRandom(cluster, embedded, 100)
  const repaired = (peer: Peer, blocks: number) =>
    within(40_000, peers, async () =>
      expect(await scrubOf(peer)).toMatchObject({ corrupt_blocks: blocks, repaired_blocks: blocks }),
    )
  const restart = async (peer: Peer, meanwhile: () => Promise<void>) => {
    await peer.stop()
    await meanwhile()
    peer.start()
    await peer.ready()
  }

  const refs = (await kubo.ipfs('refs', '-r', large.cid)).trim().split('\n')
  await restart(withKubo, () => kubo.damage(refs[100] ?? ''))
  await repaired(withKubo, 1)

  await restart(embedded, async () => {
    const pack = join(embedded.setup.folder, 'ipfs/repo/packs/00000001.pack')
    const bytes = await readFile(pack)
    const at = bytes.indexOf(large.bytes.subarray(100 * 4_096, 100 * 4_096 + 64))
    await writeFile(pack, bytes.fill(0, at + 8, at + 16))
  })
  await repaired(embedded, 1)

  // The pin list is in Kubo's datastore, and survives. No scrub is due, so a sample has to find the loss.
  await restart(withKubo, async () => {
    await withKubo.configure({ 'cluster.scrub_interval': '720h' })
    await kubo.kill('SIGTERM')
    const blocks = join(kubo.folder, 'blocks')
    for (const entry of await readdir(blocks, { withFileTypes: true }))
      if (entry.isDirectory()) await rm(join(blocks, entry.name), { recursive: true })
    await kubo.restart()
  })
  await repaired(withKubo, 1 + (1 + refs.length) + 3)
  await within(10_000, peers, async () => expect((await embedded.ctl('verify', '--full')).code).toBe(0))

  const health = await embedded.ctl('health')
  expect(health.code).toBe(4)
  expect(health.stdout.match(/WARNING: .* has lost blocks/g)).toHaveLength(2)
  const { stdout } = await embedded.service(['doctor'])
  expect(stdout.match(/WARN {2}scrub: .* has lost blocks/g)).toHaveLength(2)
})
