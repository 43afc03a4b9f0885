import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

const untilLogged = (peer: Peer, text: string) => within(10_000, [peer], async () => expect(peer.log).toContain(text))

/** Expects exit code 0 within seconds, with the directory unlocked for the next process. */
async function expectCleanStop(peer: Peer): Promise<void> {
  peer.signal('SIGTERM')
  expect(await peer.exited(5_000), peer.tail()).toBe(0)
  expect(peer.log).not.toContain('error ')
  expect(existsSync(join(peer.setup.folder, 'cluster.lock'))).toBe(false)
}

describe('SIGTERM during startup exits with code 0', () => {
  it.each(['Initializing', 'listening on', 'initializing raft cluster', 'READY'])('at "%s"', async (moment) => {
    await using cluster = await TestCluster.create()
    const peer = await cluster.addPeer(NO_IPFS)
    peer.start()
    await untilLogged(peer, moment)
    await expectCleanStop(peer)
    peer.start()
    await peer.ready()
  })

  it('while waiting for a quorum', async () => {
    await using cluster = await TestCluster.create()
    const [peer, missing] = await cluster.addPeers(2, NO_IPFS)
    if (!peer || !missing) throw new Error('two peers')
    await peer.configure({ 'consensus.raft.init_peerset': [peer.id, missing.id] })
    peer.start()
    await untilLogged(peer, 'waiting to hear from')
    await expectCleanStop(peer)
  })

  it.each(['15s', '0s'])('while waiting for a join target, with a timeout of %s', async (limit) => {
    await using cluster = await TestCluster.create()
    const [peer, missing] = await cluster.addPeers(2, NO_IPFS)
    if (!peer || !missing) throw new Error('two peers')
    await peer.configure({ 'consensus.raft.wait_for_leader_timeout': limit })
    peer.start({ args: ['--bootstrap', missing.address] })
    await untilLogged(peer, 'retrying')
    await expectCleanStop(peer)
  })
})

it('a first start that is killed at any point can simply be rerun', async () => {
  await using cluster = await TestCluster.create()
  for (const moment of ['Initializing', 'listening on', 'initializing raft cluster', 'new leader', 'READY']) {
    const peer = await cluster.addPeer(NO_IPFS)
    peer.start()
    await untilLogged(peer, moment)
    await peer.kill()
    peer.start()
    await peer.ready()
    const cid = cidOf(moment)
    await pin(peer, cid)
    await peer.kill()
    peer.start()
    await peer.ready()
    await expectPins(peer, [cid])
    expect(await readdir(peer.setup.folder)).not.toContain('raft.old.0')
    expect(await peer.stop()).toBe(0)
  }
})

it('a peer that cannot leave for lack of a quorum still stops, and keeps its state', async () => {
  await using cluster = await TestCluster.create()
  const [a, b] = await cluster.addPeers(2, NO_IPFS)
  if (!a || !b) throw new Error('two peers')
  await a.configure({ 'consensus.raft.wait_for_leader_timeout': '0s', 'cluster.leave_on_shutdown': true })
  await cluster.startFixed()
  await b.kill()
  expect(await a.stop()).toBe(0)
  expect(a.log).toContain('this peer has not left the cluster: no quorum')
  expect(await readdir(a.setup.folder)).not.toContain('raft.old.0')
})
