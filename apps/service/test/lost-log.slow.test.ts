import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { startAll, stopAll, TestPeer } from './running.ts'

/** Expects every peer to have exactly these pins. */
const expectPins = (peers: readonly TestPeer[], pins: readonly string[]) =>
  eventually(async () => {
    for (const peer of peers) expect(await peer.pins()).toEqual([...pins].sort())
  })

async function bootstrapped(settings = {}) {
  const peers = await TestPeer.listed(3, settings)
  const [a, b, c] = peers
  if (!a || !b || !c) throw new Error('three peers')
  await startAll(peers)
  return { peers, a, b, c }
}

it('an initial peer that lost its volume waits for the peers that have its acknowledged writes', async () => {
  const { peers, a, b, c } = await bootstrapped()
  const pins = [await a.pin()]
  await c.stop()
  for (let n = 0; n < 3; n++) pins.push(await a.pin())
  await stopAll([a, b])
  b.wipe()
  // Start `b` (wiped) and `c` (outdated) first. Only `a`, which starts later, has all log entries.
  const early = await Promise.all([b.start(), c.start()])
  await eventually(() => b.logged.includes('lists this peer as a member, but its log is missing'))
  await startAll([a])
  await Promise.all(early.map(({ ready }) => ready))
  pins.push(await b.pin())
  await expectPins(peers, pins)
  expect(new Set(await Promise.all(peers.map((peer) => peer.cluster()))).size).toBe(1)
}, 60_000)

it('two peers that lost their raft directories never bootstrap while the third is down', async () => {
  const { peers, a, b, c } = await bootstrapped({ 'consensus.raft.wait_for_leader_timeout': '3s' })
  const pins = [await a.pin()]
  await expectPins([c], pins)
  await stopAll(peers)
  for (const peer of [a, b]) rmSync(join(peer.folder, 'raft'), { recursive: true })
  const starts = await Promise.allSettled([a.start(), b.start()])
  for (const start of starts) expect(start).toMatchObject({ status: 'rejected', reason: { code: 'NO_LEADER' } })
  expect(a.logged).toContain(`Missing ${c.id}`)
  await stopAll([a, b])
  const left = await c.start()
  const lost = await Promise.all([a.start(), b.start()])
  await eventually(() => c.logged.includes('state recover --readmit'), { timeoutMs: 20_000 })
  await left.stop()
  await c.recover([a, b])
  await startAll([c])
  await Promise.all(lost.map(({ ready }) => ready))
  await expectPins(peers, pins)
}, 60_000)

it('when two of three peers lose their volumes, none bootstraps, and all log who has the data and what to run', async () => {
  const { a, b, c } = await bootstrapped({ 'consensus.raft.wait_for_leader_timeout': '0s' })
  const pins = [await a.pin(), await a.pin()]
  await expectPins([c], pins)
  await stopAll([a, b, c])
  for (const peer of [a, b]) peer.wipe()
  const starting = [a.start(), b.start()]
  await eventually(() => a.logged.includes('waiting to hear from') && b.logged.includes('waiting to hear from'))
  const left = await c.start()
  const lost = await Promise.all(starting)
  const advice = new RegExp(
    `on ${c.id} .ipfs-cluster-service state recover --readmit (${a.id},${b.id}|${b.id},${a.id})`,
  )
  await eventually(() => [a, b, c].every(({ logged }) => advice.test(logged)), { timeoutMs: 20_000 })
  await left.stop()
  await c.recover([a, b])
  await startAll([c])
  await Promise.all(lost.map(({ ready }) => ready))
  pins.push(await a.pin())
  await expectPins([a, b, c], pins)
}, 60_000)

it('a joined peer that lost its raft directory rejoins automatically on a normal start', async () => {
  const [a, b, c] = await Promise.all([TestPeer.create(), TestPeer.create(), TestPeer.create()])
  await startAll([a])
  for (const joiner of [b, c]) await (await joiner.start([a.address])).ready
  const pins = [await a.pin()]
  await c.stop()
  rmSync(join(c.folder, 'raft'), { recursive: true })
  await startAll([c])
  pins.push(await c.pin())
  await expectPins([a, b, c], pins)
  expect(await c.members()).toHaveLength(3)

  // Delete the raft directory of `c` again, this time while the other peers are down. `c` cannot rejoin by itself, so
  // its start must fail.
  await stopAll([a, b, c])
  rmSync(join(c.folder, 'raft'), { recursive: true })
  c.settings['consensus.raft.wait_for_leader_timeout'] = '1s'
  await expect(c.start()).rejects.toMatchObject({ code: 'LOG_MISSING' })
}, 60_000)

it('a peer that is removed and added back before it exits keeps running and keeps its log', async () => {
  const [a, b, c] = await Promise.all([TestPeer.create(), TestPeer.create(), TestPeer.create()])
  for (const { settings } of [a, b, c]) {
    const embedded = { listen_multiaddress: '/ip4/127.0.0.1/tcp/0', connect_swarms_delay: '1s' }
    Object.assign(settings, { ipfs_connector: { embedded }, 'ipfs_connector.ipfshttp.node_multiaddress': undefined })
  }
  await startAll([a])
  for (const joiner of [b, c]) await (await joiner.start([a.address])).ready
  const cid = await a.upload('what c keeps for others')
  await eventually(async () => (await c.hasPinned(cid)) || false, { timeoutMs: 10_000 })
  // After its removal, `c` keeps running as long as other peers may need to fetch its blocks.
  await a.remove(c)
  await eventually(() => c.logged.includes('peer no longer in peerset'))
  await a.add(c)
  await eventually(() => c.logged.includes('was added back in the meantime and keeps running'), { timeoutMs: 20_000 })
  await b.stop()
  // With `b` stopped, this pin only succeeds if the re-added `c` counts towards the quorum.
  await a.pin()
  await c.stop()
  expect(existsSync(join(c.folder, 'raft', 'wal'))).toBe(true)
  expect(existsSync(join(c.folder, 'raft.join'))).toBe(false)
}, 60_000)
