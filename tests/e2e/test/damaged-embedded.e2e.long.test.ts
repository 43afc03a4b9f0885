import { readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText, pinnedEverywhere } from '../src/pins.ts'

const COUNT = 200

/** Adds a directory with one small file and returns the directory's CID. */
async function addFolder(peer: Peer, text: string): Promise<string> {
  const form = new FormData()
  form.append('file', new Blob([text]), 'name')
  const url = `${peer.restUrl}/add?stream-channels=false&wrap-with-directory=true`
  const response = await fetch(url, { method: 'POST', body: form })
  const body = await response.text()
  expect(response.status, body).toBe(200)
  return String(JSON.parse(body).at(-1).cid)
}

/** Counts the peer's local pins by status. */
async function ownStatuses(peer: Peer): Promise<Record<string, number>> {
  const response = await fetch(`${peer.restUrl}/pins?local=true`)
  const counts: Record<string, number> = {}
  for (const line of (await response.text()).split('\n').filter((text) => text !== '')) {
    const status = String(JSON.parse(line).peer_map[peer.id].status)
    counts[status] = (counts[status] ?? 0) + 1
  }
  return counts
}

it('an embedded node reports a corrupt or missing repository and refetches the missing blocks', async () => {
  await using cluster = await TestCluster.create()
  const [damaged, other] = await cluster.addPeers(2)
  if (damaged === undefined || other === undefined) throw new Error('two peers')
  for (const peer of cluster.peers) await peer.configure({ 'ipfs_connector.embedded.ipfs_request_timeout': '3s' })
  await cluster.startFixed()
  const folders: string[] = []
  for (let i = 0; i < COUNT; i++) folders.push(await addFolder(other, `text ${i}`))
  await within(20_000, cluster.peers, async () => expect(await ownStatuses(damaged)).toEqual({ pinned: COUNT }))
  await damaged.kill()

  const repo = join(damaged.setup.folder, 'ipfs', 'repo')
  const [log = ''] = (await readdir(repo)).filter((name) => name.endsWith('.log'))
  const bytes = await readFile(join(repo, log))
  const middle = bytes.length >> 1
  bytes[middle] = (bytes[middle] ?? 0) ^ 1
  await writeFile(join(repo, log), bytes)

  // The packs restore the index, so only the loss of a part of them costs blocks.
  const pack = join(repo, 'packs/00000001.pack')
  await truncate(pack, (await stat(pack)).size >> 1)

  const before = damaged.log.length
  damaged.start()
  await damaged.ready()
  await within(20_000, cluster.peers, async () => expect(await ownStatuses(damaged)).toEqual({ pinned: COUNT }))
  expect(damaged.log.slice(before).match(/is corrupt/g)).toHaveLength(1)

  // With the other peer down, only local blocks can be read.
  await other.kill()
  const read = async (folder: string) => (await fetch(`${damaged.restUrl}/plan/ipfs/${folder}/name`)).status
  expect(await Promise.all(folders.map(read))).toEqual(folders.map(() => 200))

  other.start()
  await other.ready()
  const onlyCopy = await addText(damaged, 'file', 'only copy', `&replication=1&user-allocations=${damaged.id}`)
  await pinnedEverywhere(damaged, onlyCopy, cluster.peers)
  await damaged.stop()
  await rm(repo, { recursive: true })
  const refused = await damaged.service(['daemon'])
  expect(refused.code).toBe(6)
  damaged.start({ env: { CLUSTER_EMBEDDED_REPLACES: /\(ID: (\w+)\)/.exec(refused.stderr)?.[1] ?? '' } })
  await damaged.ready()
  await within(20_000, cluster.peers, async () => expect(await ownStatuses(damaged)).toMatchObject({ pinned: COUNT }))
  await damaged.ctlOk('ipfs', 'gc', '--local')
  await other.ctlOk('peers', 'drain', damaged.id)
})
