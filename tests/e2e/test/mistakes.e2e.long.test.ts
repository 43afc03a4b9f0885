import { copyFile, mkdir, readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { describe, expect, it } from 'vitest'
import { clusterOf, expectGoodStart, within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

const fingerprintOf = async (peer: Peer): Promise<string | undefined> =>
  /fingerprint (\w{8}) /.exec((await peer.service(['doctor'])).stdout)?.[1]

describe('a failed start explains the cause', () => {
  it('mismatched secrets, with both fingerprints as `doctor` prints them', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    await b.configure({ 'cluster.secret': 'ab'.repeat(32) })
    for (const peer of [a, b]) {
      await peer.writePeerstore([a, b])
      await peer.configure({
        'consensus.raft.init_peerset': [a.id, b.id],
        'consensus.raft.wait_for_leader_timeout': '8s',
      })
    }
    a.start()
    b.start()
    expect(await a.exited()).toBeGreaterThan(0)
    const [ours, theirs] = await Promise.all([a, b].map(fingerprintOf))
    expect(ours).not.toBe(theirs)
    expect(a.log).toContain(`Missing ${b.id} (${b.address}: the secrets differ: ours is ${ours}, theirs is ${theirs})`)
    expect(b.log).toContain(`the secrets differ: ours is ${theirs}, theirs is ${ours}`)
    // Each peer also logs the mismatch for incoming connections, but only once rather than for every attempt.
    for (const { log } of [a, b])
      expect(log.split('refused a peer from /ip4/127.0.0.1: the secrets differ')).toHaveLength(2)
  })

  it('mismatched peersets, with the difference', async () => {
    await using cluster = await TestCluster.create()
    const [a, b, c] = await cluster.addPeers(3, NO_IPFS)
    if (!a || !b || !c) throw new Error('three peers')
    for (const peer of [a, b]) await peer.writePeerstore([a, b])
    await a.configure({ 'consensus.raft.init_peerset': [a.id, b.id, c.id] })
    await b.configure({ 'consensus.raft.init_peerset': [a.id, b.id] })
    a.start()
    b.start()
    const codes = await Promise.race([a.exited(), b.exited()])
    expect(codes).toBeGreaterThan(0)
    const log = a.running ? b.log : a.log
    expect(log).toContain('has a different peerset')
    expect(log).toContain(c.id)
  })

  it('init_peerset used to add a peer to a running cluster, with the correct command', async () => {
    await using cluster = await TestCluster.create()
    const members = await cluster.addPeers(2, NO_IPFS)
    await cluster.startFixed()
    const [a] = members
    const late = await cluster.addPeer(NO_IPFS)
    if (!a) throw new Error('two peers')
    await late.writePeerstore(cluster.peers)
    await late.configure({ 'consensus.raft.init_peerset': cluster.peers.map(({ id }) => id) })
    late.start()
    expect(await late.exited()).toBe(1)
    expect(late.log).toMatch(/join it: daemon --bootstrap \/ip4\/127\.0\.0\.1\/tcp\/\d+\/p2p\/12D3/)
    expect(late.log).not.toContain('READY')
    await expectGoodStart(members)

    // The peer gives up the cluster id of its rejected start.
    late.start({ args: ['--bootstrap', a.address] })
    await late.ready()
    expect(await clusterOf(late)).toBe(await clusterOf(a))
  })

  it('data from another cluster: the peer warns and continues with its own cluster', async () => {
    await using cluster = await TestCluster.create()
    const [own, other] = await cluster.addPeers(2, NO_IPFS)
    if (!own || !other) throw new Error('two peers')
    own.start()
    await own.ready()
    expect(await own.stop()).toBe(0)
    await own.configure({ 'consensus.raft.init_peerset': [own.id, other.id] })
    own.start()
    await own.ready()
    expect(own.log).toContain('belongs to a cluster without')
    expect(own.log).toContain(other.id)
  })

  it('no known or discoverable peer addresses', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    await a.configure({
      'consensus.raft.init_peerset': [a.id, b.id],
      'consensus.raft.wait_for_leader_timeout': '2s',
    })
    a.start()
    expect(await a.exited()).toBeGreaterThan(0)
    expect(a.log).toContain(`within 2 s.\nMissing ${b.id} (no address is known)`)
    expect(a.log).toContain('peerstore')
  })
})

it("a Go peer's directory: the peer starts no new cluster, and joins once the others have removed it", async () => {
  await using cluster = await TestCluster.create()
  const [member, replaced] = await cluster.addPeers(2, NO_IPFS)
  if (!member || !replaced) throw new Error('two peers')
  await cluster.startFixed()
  await replaced.stop()
  const raft = join(replaced.setup.folder, 'raft')
  await rm(raft, { recursive: true })
  await mkdir(raft)
  await writeFile(join(raft, 'raft.db'), 'a log of Go')

  for (const args of [[], ['--bootstrap', member.address]]) {
    replaced.start({ args })
    expect(await replaced.exited()).toBe(7)
    expect(replaced.log).toContain(
      `${raft} contains the raft log of a Go peer (raft.db), which only the Go implementation can read. Fix: `,
    )
    expect(await readdir(raft)).toEqual(['raft.db'])
  }
  const founder = await cluster.addPeer(NO_IPFS)
  founder.start()
  await founder.ready()
  replaced.start({ args: ['--bootstrap', founder.address] })
  await replaced.ready()
  await expectGoodStart([founder, replaced])
  expect(await readdir(`${raft}.old.0`)).toEqual(['raft.db'])
})

it('a duplicate identity: the other members report both locations, and the later process exits', async () => {
  await using cluster = await TestCluster.create()
  const [a, b, c] = await cluster.addPeers(3, NO_IPFS)
  if (!a || !b || !c) throw new Error('three peers')
  await cluster.startFixed()
  const copy = await cluster.addPeer(NO_IPFS)
  for (const name of ['identity.json', 'peerstore'])
    await copyFile(join(c.setup.folder, name), join(copy.setup.folder, name))
  await copy.configure({ 'consensus.raft.init_peerset': [a.id, b.id, c.id] })
  copy.start()
  await within(10_000, cluster.peers, async () => {
    for (const peer of [a, b]) {
      expect(peer.log).toContain(`two processes run with the identity of ${c.id}`)
      for (const { setup } of [c, copy]) expect(peer.log).toContain(`/tcp/${setup.ports.cluster}`)
    }
  })
  expect(await copy.exited()).toBe(3)
  expect(copy.log).toContain(`another process is running with this peer's identity (${c.id}) at /ip4/127.0.0.1/tcp/`)
  expect(c.running).toBe(true)
})

describe('a start succeeds despite', () => {
  it('joining through peers that are still joining', async () => {
    await using cluster = await TestCluster.create()
    const [first, second, third] = await cluster.addPeers(3, NO_IPFS)
    if (!first || !second || !third) throw new Error('three peers')
    third.start({ args: ['--bootstrap', second.address] })
    second.start({ args: ['--bootstrap', first.address] })
    await within(15_000, cluster.peers, async () => expect(third.log).toContain('bootstrap'))
    first.start()
    await Promise.all(cluster.peers.map((peer) => peer.ready(40_000)))
    await expectGoodStart(cluster.peers)
  })

  it('a peer that can dial out but cannot be dialled', async () => {
    await using cluster = await TestCluster.create()
    const [a, b, hidden] = await cluster.addPeers(3, NO_IPFS)
    if (!a || !b || !hidden) throw new Error('three peers')
    await hidden.configure({ 'cluster.announce_multiaddress': '/ip4/127.0.0.1/tcp/2' })
    a.start()
    await a.ready()
    b.start({ args: ['--bootstrap', a.address] })
    hidden.start({ args: ['--bootstrap', a.address] })
    await Promise.all([b.ready(), hidden.ready()])
    // Poll, because peers that join concurrently learn of each other slightly later, and `b` has to wait for `hidden`
    // to dial it.
    await within(5_000, cluster.peers, () => expectGoodStart(cluster.peers))
    const cid = cidOf('through the back door')
    await pin(hidden, cid)
    for (const peer of cluster.peers) await within(5_000, cluster.peers, () => expectPins(peer, [cid]))
  })

  it('IPFS being down: the peer is ready and logs that it will pin later', async () => {
    await using cluster = await TestCluster.create()
    const [a] = await cluster.addPeers(1, NO_IPFS)
    if (!a) throw new Error('one peer')
    a.start()
    await a.ready()
    await within(10_000, [a], async () => expect(a.log).toContain('IPFS is not reachable at /ip4/127.0.0.1/tcp/1'))
    const cid = cidOf('for later')
    await pin(a, cid)
    await expectPins(a, [cid])
    // Only two components log that IPFS is unreachable. One message explains how to fix the problem, and the other says
    // that this pin is waiting.
    await within(10_000, [a], async () => {
      const told = [...a.log.matchAll(/^\S+\t\w+\t(\w+)\t.*IPFS is not reachable/gm)].map(([, facility]) => facility)
      expect(told.toSorted()).toEqual(['cluster', 'pintracker'])
    })
  })

  it('leave_on_shutdown on every peer: the last one keeps the pins', async () => {
    // Use fake IPFS daemons, because a peer only leaves after another peer has confirmed that it holds the pins.
    await using first = await FakeKubo.start({ everythingExists: true })
    await using second = await FakeKubo.start({ everythingExists: true })
    await using cluster = await TestCluster.create()
    for (const { api } of [first, second]) await cluster.addPeer({ ipfs: { kubo: api } })
    const { peers } = cluster
    for (const peer of peers) await peer.configure({ 'cluster.leave_on_shutdown': true })
    await cluster.startFixed()
    const [a, b] = peers
    if (!a || !b) throw new Error('two peers')
    const cid = cidOf('kept by the last')
    await pin(a, cid)
    expect(await a.stop()).toBe(0)
    expect(await readdir(a.setup.folder)).toContain('raft.old.0')
    expect(await b.stop()).toBe(0)
    expect(b.log).toContain('it is the last peer, and keeps its state')
    b.start()
    await b.ready()
    await expectPins(b, [cid])
    await expectGoodStart([b])
  })
})

describe('peers are discovered', () => {
  it('through /dns4 names in the peerstore, which are preserved', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    a.start()
    await a.ready()
    const name = a.address.replace('/ip4/127.0.0.1/', '/dns4/localhost/')
    b.start({ args: ['--bootstrap', name] })
    await b.ready()
    await expect.poll(() => b.readPeerstore(), { timeout: 20_000 }).toContain(name)
    await expectGoodStart(cluster.peers)
  })

  it('through the DHT, when every peer knows just one member', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(4, NO_IPFS)
    const [hub, ...others] = peers
    if (!hub) throw new Error('four peers')
    for (const peer of others) await peer.writePeerstore([hub])
    for (const peer of peers) await peer.configure({ 'consensus.raft.init_peerset': peers.map(({ id }) => id) })
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    await within(15_000, peers, () => expectGoodStart(peers))
  })

  it('by mDNS, when no addresses are configured', async () => {
    await using cluster = await TestCluster.create()
    const peers = await cluster.addPeers(3, NO_IPFS)
    for (const peer of peers)
      await peer.configure({
        'cluster.mdns_interval': '10s',
        'consensus.raft.init_peerset': peers.map(({ id }) => id),
      })
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    await expectGoodStart(peers)
  })
})
