import { createHash } from 'node:crypto'
import { join } from 'node:path'
import { Kubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { addText } from '../src/pins.ts'

/** Set UNDO_PINS=10000 to run this test with the pinset size of a real cluster. */
const PINS = Number(process.env.UNDO_PINS ?? 50)
const WAIT_MS = 30_000 + PINS * 60

/** Adds small files, each with its own pin, and returns the content of each CID. */
async function addFiles(peer: Peer): Promise<Map<string, string>> {
  const form = new FormData()
  for (let i = 0; i < PINS; i++) form.append('file', new Blob([`the only copy of ${i}`]), `${i}`)
  const query = 'stream-channels=false&cid-version=1&name=file&meta-owner=alice&expire-in=240h&replication=1'
  const response = await fetch(`${peer.restUrl}/add?${query}`, { method: 'POST', body: form })
  const body = await response.text()
  expect(response.status, body).toBe(200)
  const added: { cid: string; name: string }[] = JSON.parse(body)
  expect(added).toHaveLength(PINS)
  return new Map(added.map(({ cid, name }) => [cid, `the only copy of ${name}`]))
}

/** Returns every pin with all its options, including shards. Omits sizes, which peers measure in the background. */
async function pinsetOf(peer: Peer): Promise<Record<string, unknown>> {
  const text = await (await fetch(`${peer.restUrl}/allocations?filter=all&consistent=true`)).text()
  // Strip the version markers of shards, because they change each time a shard's pin is written.
  const pins = text
    .replace(/version=\S+ former=\S+ /g, '')
    .split('\n')
    .flatMap((line) => (line === '' ? [] : [JSON.parse(line)]))
  return Object.fromEntries(pins.map(({ size: _, ...pin }) => [pin.cid, pin]))
}

/** Returns the content if this Kubo has all of it. */
async function contentIn(kubo: Kubo, cid: string): Promise<string | undefined> {
  const response = await fetch(`${kubo.url}/cat?offline=true&arg=${cid}`, { method: 'POST' })
  const text = await response.text()
  return response.ok ? text : undefined
}

it('a restore of the wrong backup is undone after garbage collection', { timeout: 5 * WAIT_MS }, async () => {
  await using first = await Kubo.start()
  await using second = await Kubo.start()
  await using cluster = await TestCluster.create()
  const kubos = [first, second]
  const a = await cluster.addPeer({ ipfs: { kubo: first.api } })
  const b = await cluster.addPeer({ ipfs: { kubo: second.api } })
  for (const peer of cluster.peers)
    await peer.configure({ 'informer.disk.metric_ttl': '1s', 'ipfs_connector.ipfshttp.connect_swarms_delay': '1s' })
  await cluster.startFixed()
  const eventually = (check: () => Promise<void>) => within(WAIT_MS, cluster.peers, check)
  await eventually(async () =>
    expect((await a.ctlOk('health', 'metrics', 'freespace')).trim().split('\n')).toHaveLength(2),
  )
  const settled = () =>
    eventually(async () => {
      const busy = 'queued,pinning,unpinning,error,unexpectedly_unpinned'
      expect((await a.ctlOk('status', '--filter', busy)).slice(0, 500)).toBe('')
    })
  const collect = async () => {
    await eventually(async () => expect(await a.ctlOk('ipfs', 'gc')).not.toContain('ERROR'))
    for (const kubo of kubos) await kubo.ipfs('repo', 'gc', '--silent')
  }
  const readable = async (files: ReadonlyMap<string, string>): Promise<number> => {
    let count = 0
    for (const [cid, text] of files)
      if ((await contentIn(first, cid)) === text || (await contentIn(second, cid)) === text) count++
    return count
  }

  const kept = new Map([[await addText(a, 'kept', 'in the backup'), 'in the backup']])
  const backup = join(cluster.folder, 'old.backup')
  await a.ctlOk('backup', backup)
  const files = await addFiles(a)
  const large = createHash('shake256', { outputLength: 600_000 }).update('large').digest('hex')
  const form = new FormData()
  form.append('file', new Blob([large]), 'large')
  const query = 'shard=true&shard-size=600000&replication=2&name=large&stream-channels=false'
  const added = await (await fetch(`${a.restUrl}/add?${query}`, { method: 'POST', body: form })).text()
  files.set(JSON.parse(added).findLast(({ name }: { name: string }) => name === 'large').cid, large)
  await settled()
  const before = await pinsetOf(a)
  expect(Object.values(before)).toContainEqual(expect.objectContaining({ type: 'shard-pin' }))

  const restore = async (): Promise<string> => {
    const printed = await a.ctlOk('restore', '--remove', backup)
    expect(printed).toContain(`${files.size} removed`)
    expect(Object.keys(await pinsetOf(b))).toEqual([...kept.keys()])
    await settled()
    return /ipfs-cluster-ctl undo (\S+)/.exec(printed)?.[1] ?? ''
  }
  const operation = await restore()
  await collect()
  expect(await b.ctlOk('history')).toMatch(new RegExp(`^${operation} .* ${files.size} unpinned.* content held until`))
  expect(await b.ctlOk('undo', operation)).toContain(`${Object.keys(before).length - kept.size} pins restored`)
  expect(await pinsetOf(a)).toEqual(before)
  await settled()
  await collect()
  expect(await readable(files)).toBe(files.size)

  const expectFreed = (freed: ReadonlyMap<string, string>) =>
    eventually(async () => {
      await collect()
      for (const kubo of kubos) {
        const blocks = new Set((await kubo.ipfs('refs', 'local')).split('\n'))
        expect([...freed.keys()].filter((cid) => blocks.has(cid))).toHaveLength(0)
      }
      expect(await readable(freed)).toBe(0)
    })
  const [single = ['', '']] = files
  await a.ctlOk('pin', 'rm', '--no-status', single[0])
  files.delete(single[0])
  await expectFreed(new Map([single]))

  // `history --purge` waits until Kubo has unpinned everything, which takes minutes for a large pinset.
  const purge = [
    '--host',
    `/ip4/127.0.0.1/tcp/${b.setup.ports.rest}`,
    'history',
    '--purge',
    '--operation',
    await restore(),
  ]
  expect(await runCommand(b.programs.ctl, purge, { timeoutMs: WAIT_MS })).toMatchObject({ code: 0 })
  await expectFreed(files)
  expect(await readable(kept)).toBe(1)
})
