import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { allocations, cidOf, expectPins, pin, pinnedEverywhere, unpin } from '../src/pins.ts'
import { freePorts } from '../src/ports.ts'

const SLOW_MS = 30_000

const holds = (peer: Peer, cids: readonly string[]) =>
  within(SLOW_MS, [peer], async () => expect(await allocations(peer)).toEqual(new Set(cids)))

async function start(peer: Peer, ...args: readonly string[]): Promise<void> {
  peer.start({ args })
  await peer.ready()
}

it('crdt peers share pins, keep them through kill -9, and ignore an untrusted peer', async () => {
  await using kubo = await FakeKubo.start({ everythingExists: true })
  await using lateKubo = await FakeKubo.start({ everythingExists: true })
  await using cluster = await TestCluster.create()
  const [port] = await freePorts(1)
  const env = { CLUSTER_METRICS_ENABLESTATS: 'true', CLUSTER_METRICS_PROMETHEUSENDPOINT: `/ip4/127.0.0.1/tcp/${port}` }
  const first = await cluster.addPeer({ consensus: 'crdt', ipfs: { kubo: kubo.api } })
  const late = await cluster.addPeer({
    consensus: 'crdt',
    ipfs: { kubo: lateKubo.api },
    env,
    initArgs: ['--peers', first.address],
  })
  await first.configure({ 'consensus.crdt.trusted_peers': [first.id], 'cluster.monitor_ping_interval': '5s' })
  await start(first)

  const cids = Array.from({ length: 50 }, (_, n) => cidOf(`pin ${n}`))
  const again = cidOf('pinned, unpinned and pinned again')
  await pin(first, again)
  await unpin(first, again)
  cids.push(again)
  await Promise.all(cids.map((cid) => pin(first, cid)))
  await first.kill()
  await start(first)
  await expectPins(first, cids)

  await start(late)
  await holds(late, cids)
  await pinnedEverywhere(first, again, [first, late])
  await within(SLOW_MS, [late], async () => expect(lateKubo.repo.pins.size).toBe(cids.length))
  expect((await late.service(['status'])).stdout).toMatch(
    /^READY; (NOT TRUSTED[^;]*; )?crdt; 2 of 2 peers up; synced at height/,
  )
  const metrics = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  expect(metrics).toMatch(/^ipfscluster_crdt_synced 1$/m)
  expect(metrics).toMatch(/^ipfscluster_peer_ready 1$/m)
  expect(metrics).toMatch(/^ipfscluster_ipfs_up 1$/m)
  expect(metrics).not.toContain('ipfscluster_raft')

  // `late` trusts `first`, but not the reverse. The last pin arrives after the writes of `late` were sent.
  const [intruding, last] = [cidOf('untrusted'), cidOf('last')]
  await within(SLOW_MS, [late], async () => expect((await late.service(['status'])).stdout).toContain('NOT TRUSTED'))
  expect((await late.ctl('pin', 'add', '--no-status', intruding)).stderr).toContain('its writes reach nobody')
  await unpin(late, again)
  await pin(first, last)
  await within(SLOW_MS, [late], () => expectPins(late, [last]))
  expect(await first.stop()).toBe(0)
  const { stdout } = await first.service(['state', 'export'])
  const exported = stdout
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line).cid)
  expect(new Set(exported)).toEqual(new Set([...cids, last]))
  expect((await first.service(['state', 'crdt', 'info'])).stdout).toMatch(
    /^Number of heads: 1\. Current max-height: \d+\. Dirty: false\nHeads: \[baf\w+\]$/m,
  )

  await within(SLOW_MS, [late], async () => expect(await late.ctlOk('peers', 'ls')).not.toContain(first.id))
  expect((await late.service(['doctor'])).stdout).toContain('is unreachable (ClusterPeerDown)')
  await late.ctlOk('peers', 'rm', '--allow-one-copy', first.id)
  await within(SLOW_MS, [late], async () => expect(await late.readPeerstore()).not.toContain(first.id))
  expect((await late.service(['status'])).stdout).toContain('1 of 1 peers up')
})

it('a raft peer cannot join a crdt peer, and both say why', async () => {
  await using kubo = await FakeKubo.start()
  await using cluster = await TestCluster.create()
  const ipfs = { kubo: kubo.api }
  const [crdt, raft] = [await cluster.addPeer({ consensus: 'crdt', ipfs }), await cluster.addPeer({ ipfs })]
  await start(crdt)
  raft.start({ args: ['--bootstrap', crdt.address], env: { CLUSTER_RAFT_WAITFORLEADERTIMEOUT: '1s' } })
  expect(await raft.exited()).not.toBe(0)
  expect(raft.log).toContain(`${crdt.id}: the peer uses crdt consensus, but this one uses raft`)
  expect(raft.log).toMatch(/^error starting cluster.*the peer uses crdt consensus/m)
  await within(SLOW_MS, [crdt], async () => expect(crdt.log).toMatch(/WARN.*raft/))
})
