import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { allocations, cidOf, pin, pinnedEverywhere, unpin } from '../src/pins.ts'

const SLOW_MS = 30_000
const cidsOf = (name: string, length: number) => Array.from({ length }, (_, n) => cidOf(`${name} ${n}`))

const agree = (peers: readonly Peer[], cids: readonly string[]) =>
  within(SLOW_MS, peers, async () => {
    for (const peer of peers) expect(await allocations(peer)).toEqual(new Set(cids))
  })

/** Starts crdt peers that batch their writes. */
async function startPeers(stack: AsyncDisposableStack, count: number): Promise<Peer[]> {
  const kubos = await Promise.all(Array.from({ length: count }, () => FakeKubo.start({ everythingExists: true })))
  for (const kubo of kubos) stack.use(kubo)
  const cluster = stack.use(await TestCluster.create())
  for (const kubo of kubos) await cluster.addPeer({ consensus: 'crdt', ipfs: { kubo: kubo.api } })
  const { peers } = cluster
  for (const peer of peers) {
    await peer.configure({
      'consensus.crdt.trusted_peers': ['*'],
      'consensus.crdt.batching': { max_batch_size: 500, max_batch_age: '2s' },
      'cluster.monitor_ping_interval': '2s',
    })
    await peer.writePeerstore(peers.filter((other) => other !== peer))
    peer.start()
  }
  for (const peer of peers) await peer.ready()
  return [...peers]
}

it('a drain brings back no pin that a client has unpinned through another peer', async () => {
  await using stack = new AsyncDisposableStack()
  const peers = await startPeers(stack, 3)
  const [a, b, c] = peers as [Peer, Peer, Peer]
  const [removed, kept] = [cidsOf('removed', 50), cidsOf('kept', 10)]
  await within(SLOW_MS, peers, async () =>
    expect((await a.ctlOk('peers', 'ls')).match(/Sees 2 other/g)).toHaveLength(3),
  )
  for (const cid of [...removed, ...kept]) await pin(a, cid, `?replication=1&user-allocations=${c.id}`)
  await agree(peers, [...removed, ...kept])
  await pinnedEverywhere(a, kept.at(-1) ?? '', peers)

  const drain = a.ctlOk('peers', 'drain', c.id)
  await within(SLOW_MS, peers, async () => expect(a.log).toMatch(/drain/))
  for (const cid of removed) await unpin(b, cid)
  await drain
  // A peer that stops hands over its last writes.
  await b.stop()
  await agree([a, c], kept)
})

it('undo restores every pin, also on a peer that was down while they were pinned and unpinned', async () => {
  await using stack = new AsyncDisposableStack()
  const [a, b] = (await startPeers(stack, 2)) as [Peer, Peer]
  const [old, recent] = [cidsOf('old', 10), cidsOf('recent', 20)]
  for (const cid of old) await pin(a, cid)
  await agree([a, b], old)
  await b.stop()
  for (const cid of recent) await pin(a, cid)
  const args = ['--host', `/ip4/127.0.0.1/tcp/${a.setup.ports.rest}`, 'pin', 'rm', '-']
  const { stdout, stderr } = await runCommand(a.programs.ctl, args, { stdin: `${[...old, ...recent].join('\n')}\n` })
  const [, operation = ''] = /undo ([0-9a-f]{12})/.exec(stdout + stderr) ?? []

  b.start()
  await b.ready()
  await agree([a, b], [])
  // The command would also check the content, which these IPFS nodes only pretend to have.
  await (await fetch(`${b.restUrl}/history/${operation}/undo`, { method: 'POST' })).text()
  await agree([a, b], [...old, ...recent])
})
