import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { allocations, cidOf, expectPins, pin } from '../src/pins.ts'

const backupsOf = async (peer: Peer) =>
  (await readdir(peer.setup.folder)).filter((name) => name.startsWith('raft.old')).sort()

const untilLogged = (peer: Peer, text: string) => within(20_000, [peer], async () => expect(peer.log).toContain(text))

describe('a repeatedly retried join', () => {
  it('never rotates the old state out of the backups', async () => {
    await using cluster = await TestCluster.create()
    const [member, former] = await cluster.addPeers(2, NO_IPFS)
    if (!member || !former) throw new Error('two peers')
    for (const peer of [member, former]) {
      peer.start()
      await peer.ready()
    }
    await pin(former, cidOf('of the former life'))
    expect(await former.stop()).toBe(0)
    await former.configure({ 'consensus.raft.backups_rotate': 2 })
    const taken = createServer().listen(former.setup.ports.rest, '127.0.0.1')
    former.start({ args: ['--bootstrap', member.address] })
    expect(await former.exited()).toBe(8)
    await new Promise((resolve) => taken.close(resolve))
    expect(await backupsOf(former)).toEqual([])
    for (let i = 0; i < 4; i++) {
      const before = former.log.length
      former.start({ args: ['--bootstrap', member.address] })
      const hasStarted = /peer is ready to join|is already a member/
      await within(20_000, [former], async () => expect(former.log.slice(before)).toMatch(hasStarted))
      await former.kill()
    }
    expect(await backupsOf(former)).toEqual(['raft.old.0'])
    expect(existsSync(join(former.setup.folder, 'raft.old.0', 'cluster.json'))).toBe(true)
    former.start({ args: ['--bootstrap', member.address] })
    await former.ready()
    expect(await backupsOf(former)).toEqual(['raft.old.0'])
    expect(await allocations(former)).toEqual(new Set())
    await expectGoodStart(cluster.peers)
  })

  it('resumes after kill -9 between any two steps', async () => {
    await using cluster = await TestCluster.create()
    const member = await cluster.addPeer(NO_IPFS)
    member.start()
    await member.ready()
    const cid = cidOf('there before')
    await pin(member, cid)
    for (const moment of ['listening on', 'ready to join', 'Bootstrapping to', 'peerset: joined', 'joined']) {
      const joiner = await cluster.addPeer(NO_IPFS)
      joiner.start({ args: ['--bootstrap', member.address] })
      await untilLogged(joiner, moment)
      await joiner.kill()
      // The joining peer creates the file `raft.join` to remember that it is joining. If the peer was killed before it
      // wrote that file, it must be told again to join.
      const isKnown = existsSync(join(joiner.setup.folder, 'raft.join'))
      joiner.start({ args: isKnown || moment !== 'listening on' ? [] : ['--bootstrap', member.address] })
      await joiner.ready()
      await expectPins(joiner, [cid])
      expect(await backupsOf(joiner)).toEqual([])
    }
    await expectGoodStart(cluster.peers)
  })
})

describe('--bootstrap left in a unit file', () => {
  it('replaces nothing if it names a member that joined while this peer was down', async () => {
    await using cluster = await TestCluster.create()
    const [a, b, c, d] = await cluster.addPeers(4, NO_IPFS)
    if (!a || !b || !c || !d) throw new Error('four peers')
    await cluster.startFixed([a, b, c])
    expect(await b.stop()).toBe(0)
    d.start({ args: ['--bootstrap', a.address] })
    await d.ready()
    b.start({ args: ['--bootstrap', d.address] })
    await b.ready()
    expect(await backupsOf(b)).toEqual([])
    await expectGoodStart(cluster.peers)
  })

  it('does not block a full restart when all peers name each other, whatever the timeout', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    for (const peer of [a, b]) await peer.configure({ 'consensus.raft.wait_for_leader_timeout': '0s' })
    await cluster.startFixed()
    await Promise.all([a.stop(), b.stop()])
    a.start({ args: ['--bootstrap', b.address] })
    b.start({ args: ['--bootstrap', a.address] })
    await Promise.all([a.ready(10_000), b.ready(10_000)])
    await expectGoodStart(cluster.peers)
  })
})

describe('a bad join target', () => {
  it('changes nothing until it responds, and the log says why it is unreachable', async () => {
    await using cluster = await TestCluster.create()
    const [gone, joiner] = await cluster.addPeers(2)
    if (!gone || !joiner) throw new Error('two peers')
    joiner.start()
    await joiner.ready()
    const cid = cidOf('kept')
    await pin(joiner, cid)
    expect(await joiner.stop()).toBe(0)
    await joiner.configure({ 'consensus.raft.wait_for_leader_timeout': '2s' })
    joiner.start({ args: ['--bootstrap', gone.address] })
    expect(await joiner.exited()).toBeGreaterThan(0)
    expect(joiner.log).toContain('connection refused: nothing is listening at that address')
    expect(await readdir(joiner.setup.folder)).not.toContain('raft.old.0')
  })

  it('two new peers that try to join each other both report it, and neither starts a cluster', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    for (const peer of [a, b]) await peer.configure({ 'consensus.raft.wait_for_leader_timeout': '2s' })
    a.start({ args: ['--bootstrap', b.address] })
    b.start({ args: ['--bootstrap', a.address] })
    expect([await a.exited(), await b.exited()]).toEqual([8, 8])
    expect(a.log + b.log).toContain('the peer is still starting, or is itself waiting to join a cluster')
    expect(a.log + b.log).not.toContain('READY')
  })

  it('a peer with a different id responds at the address, and the advice leads to it', async () => {
    await using cluster = await TestCluster.create()
    const [a, b, joiner] = await cluster.addPeers(3, NO_IPFS)
    if (!a || !b || !joiner) throw new Error('three peers')
    await joiner.configure({ 'consensus.raft.wait_for_leader_timeout': '2s' })
    a.start()
    await a.ready()
    joiner.start({ args: ['--bootstrap', a.address.replace(a.id, b.id)] })
    expect(await joiner.exited()).toBe(8)
    expect(joiner.log).toContain('peer ID mismatch')
    const [, advised = ''] = /Fix: .* end the address with \/p2p\/(\w+)/.exec(joiner.log) ?? []
    await joiner.configure({ 'consensus.raft.wait_for_leader_timeout': '30s' })
    joiner.start({ args: ['--bootstrap', a.address.replace(a.id, advised)] })
    await joiner.ready()
  })

  it('the target leaves during the join, and another member admits the peer', async () => {
    await using cluster = await TestCluster.create()
    const [a, b, c] = await cluster.addPeers(3, NO_IPFS)
    if (!a || !b || !c) throw new Error('three peers')
    await cluster.startFixed()
    // Stop two of the three members, so that the join has to wait for a quorum.
    for (const peer of [b, c]) expect(await peer.stop()).toBe(0)
    const joiner = await cluster.addPeer(NO_IPFS)
    joiner.start({ args: ['--bootstrap', a.address] })
    await untilLogged(joiner, 'Bootstrapping to')
    await a.kill()
    for (const peer of [b, c]) peer.start()
    await joiner.ready(60_000)
    await Promise.all([b, c].map((peer) => peer.ready()))
    const listing = await joiner.ctlOk('peers', 'ls')
    for (const { id } of [b, c, joiner]) expect(listing).toContain(`${id} |`)
  })
})

describe('removed members', () => {
  it('a peer that is removed before it learns that it was admitted does not hang', async () => {
    await using cluster = await TestCluster.create()
    const [member, other, joiner] = await cluster.addPeers(3, NO_IPFS)
    if (!member || !other || !joiner) throw new Error('three peers')
    await cluster.startFixed([member, other])
    joiner.start({ args: ['--bootstrap', member.address] })
    await untilLogged(joiner, 'ready to join')
    await untilLogged(member, `peerset: added\t{"peer":"${joiner.id}"`)
    joiner.signal('SIGSTOP')
    await member.ctlOk('peers', 'rm', joiner.id)
    joiner.signal('SIGCONT')
    // If the join request was still in flight when the peer was removed, the peer is admitted again. Otherwise it exits,
    // but may be ready until it learns of its removal.
    const isReadmitted = await within(40_000, cluster.peers, async () => {
      if (!joiner.running) return false
      expect(await member.ctlOk('peers', 'ls')).toContain(joiner.id)
      return true
    })
    if (isReadmitted) await joiner.ready()
    else expect([0, 4], joiner.tail()).toContain(await joiner.exited())
    await expectGoodStart(isReadmitted ? cluster.peers : [member, other])
  })

  it('a removed peer does not start its own cluster on restart until it is cleaned', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    a.start()
    await a.ready()
    b.start({ args: ['--bootstrap', a.address] })
    await b.ready()
    await a.ctlOk('peers', 'rm', b.id)
    expect(await b.exited()).toBe(0)
    // Start the removed peer twice, as a supervisor that restarts it would.
    for (let attempt = 0; attempt < 2; attempt++) {
      const before = b.log.length
      b.start()
      expect(await b.exited()).toBe(7)
      expect(b.log.slice(before)).toMatch(/was removed from its cluster, or left it.* Fix: to rejoin, .*--join/)
    }
    expect(await backupsOf(b)).toEqual(['raft.old.0'])
    b.start({ args: ['--bootstrap', a.address] })
    await b.ready()
    await expectGoodStart([a, b])

    await a.ctlOk('peers', 'rm', b.id)
    expect(await b.exited()).toBe(0)
    expect((await b.service(['state', 'cleanup', '--force'])).code).toBe(0)
    b.start()
    await b.ready()
    await expectGoodStart([b])
  })

  it('a peer that left voluntarily does not start its own cluster either', async () => {
    await using cluster = await TestCluster.create()
    const [a, b] = await cluster.addPeers(2, NO_IPFS)
    if (!a || !b) throw new Error('two peers')
    await cluster.startFixed()
    expect(await b.stop()).toBe(0)
    b.start({ args: ['--leave'] })
    await b.ready()
    expect(await b.stop()).toBe(0)
    b.start()
    expect(await b.exited()).toBe(7)
    b.start({ args: ['--bootstrap', a.address] })
    await b.ready()
    await expectGoodStart([a, b])
  })
})
