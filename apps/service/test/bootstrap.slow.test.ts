import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { RaftFolder } from '@cluster/core'
import { describe, expect, it } from 'vitest'
import { startAll, stopAll, TestPeer } from './running.ts'

const filesOf = ({ folder }: TestPeer) => readdirSync(folder).sort()

describe('a cluster with a fixed peerset', () => {
  it('is bootstrapped once all peers report that they have no log, with a new cluster id each time', async () => {
    const peers = await TestPeer.listed(3)
    const names = new Set<string>()
    for (let life = 0; life < 2; life++) {
      await startAll(peers)
      const [name = ''] = new Set(await Promise.all(peers.map((peer) => peer.cluster())))
      names.add(name)
      await stopAll(peers)
      for (const peer of peers) {
        expect(await new RaftFolder(join(peer.folder, 'raft')).clusterId()).toBe(name)
        expect(await new RaftFolder(join(peer.folder, 'raft')).startNote()).toMatchObject({ peerset: [], hadLog: true })
        peer.wipe()
      }
    }
    expect(names.size).toBe(2)
  })

  it('is not bootstrapped by a lone peer, which times out and only persists its peer list', async () => {
    const [alone, ...others] = await TestPeer.listed(3, { 'consensus.raft.wait_for_leader_timeout': '1s' })
    if (!alone) throw new Error('three peers')
    await expect(alone.start()).rejects.toMatchObject({ code: 'NO_LEADER' })
    for (const { id } of others) expect(alone.logged).toContain(`Missing ${id}`)
    expect(alone.logged).toContain('connection refused: nothing is listening at that address')
    expect(filesOf(alone)).toEqual(['peerstore', 'raft.format', 'raft.start'])
    for (const peer of [alone, ...others]) peer.settings['consensus.raft.wait_for_leader_timeout'] = '15s'
    // Clear `init_peerset`, as if it had come from an environment variable that was only set for the first start.
    alone.settings['consensus.raft.init_peerset'] = []
    await startAll([alone, ...others])
    expect(await alone.members()).toHaveLength(3)
    expect(alone.logged).toContain('init_peerset is empty: reusing the peerset of an earlier first start')
  })

  it('is not bootstrapped by peers with different lists', async () => {
    const [a, b] = await TestPeer.listed(2)
    const third = await TestPeer.create()
    if (!a || !b) throw new Error('two peers')
    a.settings['consensus.raft.init_peerset'] = [a, b, third].map(({ address }) => address)
    const starts = await Promise.allSettled([a.start(), b.start()])
    for (const start of starts)
      expect(start).toMatchObject({ status: 'rejected', reason: { code: 'PEERSET_MISMATCH' } })
  })
})

describe('a peer without a log whose peerstore lists others', () => {
  it('bootstraps a cluster if they report that they have no log either', async () => {
    const [a, b] = await Promise.all([TestPeer.create(), TestPeer.create()])
    a.writePeerstore(b)
    b.writePeerstore(a)
    await startAll([a, b])
    expect(await a.members()).toEqual([a.id])
    expect(await b.members()).toEqual([b.id])
  })

  it('does not bootstrap while they are unreachable, until its state is cleaned up', async () => {
    const [a, gone] = await Promise.all([TestPeer.create(), TestPeer.create()])
    // The peer only logs which peers it is waiting for after querying them, which can take over a second on a busy
    // machine.
    a.settings['consensus.raft.wait_for_leader_timeout'] = '4s'
    a.writePeerstore(gone)
    await expect(a.start()).rejects.toMatchObject({ code: 'LOG_MISSING', data: { peers: [gone.id], doAnswer: false } })
    expect(a.logged).toContain(`Missing ${gone.id}`)
    await new RaftFolder(join(a.folder, 'raft')).writeStartNote({ peerset: [], members: [], isAnew: true })
    await startAll([a])
    expect(await a.members()).toEqual([a.id])
  })

  it('does not bootstrap if they have a cluster that does not list it', async () => {
    const [a, b] = await Promise.all([TestPeer.create(), TestPeer.create()])
    await startAll([a])
    b.writePeerstore(a)
    await expect(b.start()).rejects.toMatchObject({ code: 'LOG_MISSING', data: { address: a.address, doAnswer: true } })
  })
})
