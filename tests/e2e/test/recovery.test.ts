import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { memoryMb } from '../bench/process-stats.ts'
import { writeState } from '../bench/state-file.ts'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

const NO_IPFS = { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } } as const
/** Use `LARGE_PINS=200000 pnpm exec vitest run --project e2e recovery` for a larger pinset. */
const LARGE = Number(process.env.LARGE_PINS ?? 60_000)
const LARGE_LIMIT_MS = 60_000 + LARGE

describe('disaster recovery', () => {
  it('a surviving minority continues alone with all its data, and can grow again', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    await cluster.startFixed()
    const [left, b, c] = peers
    if (!left || !b || !c) throw new Error('three peers')
    const cids = Array.from({ length: 20 }, (_, n) => cidOf(`survives ${n}`))
    for (const cid of cids) await pin(left, cid)
    await within(5_000, peers, () => expectPins(left, cids))
    await Promise.all(peers.map((peer) => peer.kill()))
    const { code, stderr } = await left.service(['state', 'recover', '--force'])
    expect(stderr).toContain(left.id)
    expect(code).toBe(0)
    left.start()
    await left.ready()
    await expectPins(left, cids)
    await expectGoodStart([left])
    const fresh = await cluster.addPeer(NO_IPFS)
    fresh.start({ args: ['--bootstrap', left.address] })
    await fresh.ready()
    await expectPins(fresh, cids)
    await expectGoodStart([left, fresh])
  })

  it('export and import move the pinset into a single-peer cluster, regardless of the peerstore', async () => {
    await using cluster = await TestCluster.create()
    const [from, to] = await cluster.addPeers(2, NO_IPFS)
    if (!from || !to) throw new Error('two peers')
    from.start()
    await from.ready()
    const cids = Array.from({ length: 20 }, (_, n) => cidOf(`moved ${n}`))
    for (const cid of cids) await pin(from, cid)
    // Without a clean stop there is no snapshot, so the pins are only in the log.
    await from.kill()
    const file = `${cluster.folder}/pins.json`
    expect((await from.service(['state', 'export', '--file', file])).code).toBe(0)
    await to.writePeerstore([from])
    expect((await to.service(['state', 'import', '--force', file])).code).toBe(0)
    to.start()
    await to.ready()
    await expectPins(to, cids)
    await expectGoodStart([to])
  })

  it('peers of a fixed peerset that import different pins report it immediately', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(2, NO_IPFS)
    for (const [n, peer] of peers.entries()) {
      await peer.writePeerstore(peers)
      await peer.configure({ 'consensus.raft.init_peerset': peers.map(({ id }) => id) })
      const pins = JSON.stringify({ cid: cidOf(`of ${n}`), type: 'pin', max_depth: -1 })
      expect((await peer.service(['state', 'import', '--force'], {}, pins)).code).toBe(0)
    }
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    await within(10_000, peers, async () => {
      for (const { log } of peers) expect(log).toMatch(/have different pinsets after log entry.*split-brain/)
    })
  })

  it('a fixed peerset whose peers import the same pins starts with them', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    const cids = Array.from({ length: 20 }, (_, n) => cidOf(`imported ${n}`))
    const pins = cids.map((cid) => JSON.stringify({ cid, type: 'pin', max_depth: -1 })).join('\n')
    for (const peer of peers) {
      await peer.writePeerstore(peers)
      await peer.configure({ 'consensus.raft.init_peerset': peers.map(({ id }) => id) })
      const { code, stderr } = await peer.service(['state', 'import', '--force'], {}, pins)
      expect(stderr).toContain('import the same pins on each of')
      expect(code).toBe(0)
    }
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    for (const peer of peers) await expectPins(peer, cids)
    await expectGoodStart(peers)
    const [first] = peers
    if (!first) throw new Error('three peers')
    await pin(first, cidOf('after'))
    await within(5_000, peers, () => expectPins(peers[2] ?? first, [cidOf('after')]))
  })

  it('two clusters with the same secret stay separate when they meet', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    for (const peer of [a, b]) await peer.configure({ 'cluster.peer_addresses': [(peer === a ? b : a).address] })
    a.start()
    b.start()
    await Promise.all([a.ready(), b.ready()])
    const [inA, inB] = [cidOf('only in a'), cidOf('only in b')]
    await pin(a, inA)
    await pin(b, inB)
    await expectGoodStart([a])
    await expectGoodStart([b])
    await expect(expectPins(b, [inA])).rejects.toThrow()
    await expect(expectPins(a, [inB])).rejects.toThrow()
  })
})

describe('starting under difficult conditions', () => {
  it(
    `a peer joins a cluster with ${LARGE} pins in under 512 MB, even if that takes longer than wait_for_leader_timeout`,
    async () => {
      await using cluster = await TestCluster.create()
      const [first, joiner] = await cluster.addPeers(2, NO_IPFS)
      if (!first || !joiner) throw new Error('two peers')
      const file = join(cluster.folder, 'state')
      await writeState(file, LARGE)
      expect((await first.service(['state', 'import', '--force', file])).code).toBe(0)
      first.start()
      await first.ready()
      await joiner.configure({ 'consensus.raft.wait_for_leader_timeout': '500ms' })
      joiner.start({ args: ['--bootstrap', first.address] })
      await joiner.ready(60_000)
      for (const peer of [first, joiner]) {
        const list = await fetch(`${peer.restUrl}/allocations`)
        expect((await list.text()).trimEnd().split('\n')).toHaveLength(LARGE)
        if (process.platform === 'linux') expect(memoryMb(peer).peak).toBeLessThan(512)
      }
    },
    LARGE_LIMIT_MS,
  )

  it('accepts a pin with a replication factor right after all peers restart', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3)
    await cluster.startFixed()
    await Promise.all(peers.map((peer) => peer.stop()))
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    const [a] = peers
    if (!a) throw new Error('three peers')
    await pin(a, cidOf('allocated'), '?replication=2')
  })

  it('returns 503 rather than 404 while catching up', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    await cluster.startFixed()
    const [a, b, c] = peers
    if (!a || !b || !c) throw new Error('three peers')
    const cid = cidOf('there all the time')
    await pin(a, cid)
    await Promise.all(peers.map((peer) => peer.kill()))
    c.start()
    const status = await within(10_000, peers, async () => {
      const answer = await fetch(`${c.restUrl}/allocations/${cid}`)
      return answer.status
    })
    expect(status).toBe(503)
    const unpinned = await fetch(`${c.restUrl}/pins/${cid}`, { method: 'DELETE' })
    expect(unpinned.status).not.toBe(404)
    a.start()
    b.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    await expectPins(c, [cid])
  })
})

describe('corruption', () => {
  it('a log that is corrupt in the middle is reported with file and offset, and nothing is discarded', async () => {
    await using cluster = await TestCluster.create()
    const [peer] = await cluster.addPeers(1, NO_IPFS)
    if (!peer) throw new Error('one peer')
    peer.start()
    await peer.ready()
    for (let n = 0; n < 5; n++) await pin(peer, cidOf(`damaged ${n}`))
    await peer.kill()
    const { readdir, open, rm, readFile } = await import('node:fs/promises')
    const wal = `${peer.setup.folder}/raft/wal`
    const [segment = ''] = (await readdir(wal)).sort()
    const file = await open(`${wal}/${segment}`, 'r+')
    // Corrupt the first record after the header. The rest is intact, so this is not a torn write.
    await file.write(Buffer.from([0xff, 0xff, 0xff]), 0, 3, 90)
    await file.close()
    const before = await readFile(`${wal}/${segment}`)
    await rm(`${peer.setup.folder}/raft/state`, { recursive: true, force: true })
    peer.start()
    const code = await peer.exited()
    expect(code).toBe(7)
    expect(peer.log).toMatch(new RegExp(`${segment} is corrupt at byte \\d+`))
    expect((await readFile(`${wal}/${segment}`)).equals(before)).toBe(true)
    expect((await peer.service(['version'])).code).toBe(0)
  })

  it('an unwritable directory is reported', async () => {
    await using cluster = await TestCluster.create()
    const [peer] = await cluster.addPeers(1, NO_IPFS)
    if (!peer) throw new Error('one peer')
    const { writeFile } = await import('node:fs/promises')
    // Put a file where the directory should be, so that even root cannot write there.
    await writeFile(`${peer.setup.folder}/raft`, '')
    peer.start()
    expect(await peer.exited()).toBe(6)
    expect(peer.log).toContain(`${peer.setup.folder}/raft`)
  })
})
