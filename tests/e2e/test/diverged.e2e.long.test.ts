import { cp, readFile, rm } from 'node:fs/promises'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin } from '../src/pins.ts'

async function pinSome(peer: Peer, name: string, count: number): Promise<string[]> {
  const cids = Array.from({ length: count }, (_, n) => cidOf(`${name} ${n}`))
  for (const cid of cids) await pin(peer, cid)
  return cids
}

async function copy(peer: Peer): Promise<void> {
  await peer.stop()
  await cp(peer.setup.folder, `${peer.setup.folder}.copy`, { recursive: true })
}

async function rollBack(peer: Peer): Promise<void> {
  await peer.kill()
  await rm(peer.setup.folder, { recursive: true })
  await cp(`${peer.setup.folder}.copy`, peer.setup.folder, { recursive: true })
}

function start(...peers: Peer[]): Promise<unknown> {
  for (const peer of peers) peer.start()
  return Promise.all(peers.map((peer) => peer.ready()))
}

/** Waits until the diverged peer is out of service, and returns the path of the file in which it saved its pins. */
const untilOutOfService = (peer: Peer): Promise<string> =>
  within(15_000, [peer], async () => {
    const answer = await fetch(`${peer.restUrl}/health/ready`)
    const body = JSON.parse(await answer.text())
    expect({ status: answer.status, body }).toMatchObject({
      status: 503,
      body: { ready: false, diverged: { file: expect.any(String) } },
    })
    return body.diverged.file
  })

it('after all peers are restored from copies, the diverged peer is out of service until its pins are merged', async () => {
  await using cluster = await TestCluster.create()
  const [a, b, c] = await cluster.addPeers(3, NO_IPFS)
  if (!a || !b || !c) throw new Error('three peers')
  const { peers } = cluster
  await cluster.startFixed()
  const early = await pinSome(a, 'early', 3)
  await Promise.all([a, b].map(copy))
  await start(a, b)
  await c.ready()
  const onlyInNewest = await pinSome(c, 'late', 3)
  await copy(c)
  for (const peer of peers) await rollBack(peer)
  await start(a, b)
  const since = await pinSome(a, 'since', 6)

  c.start()
  const file = await untilOutOfService(c)
  const advice = `ipfs-cluster-ctl restore --merge ${file}`
  for (const path of ['allocations', `allocations/${early[0]}`, 'backup'])
    expect((await fetch(`${c.restUrl}/${path}`)).status, path).toBe(503)
  const unpin = await c.ctl('pin', 'rm', early[0] ?? '')
  expect(unpin.stdout + unpin.stderr).toContain(advice)
  const [status, doctor] = await Promise.all([c.service(['status']), c.service(['doctor'])])
  for (const { code, stdout } of [status, doctor]) {
    expect(stdout).toContain(advice)
    expect(code).not.toBe(0)
  }
  expect(c.log).toContain(advice)
  expect((await c.ctl('ipfs', 'gc', '--local')).code).not.toBe(0)
  expect((await a.service(['upgrade-check'])).stdout).toContain('2 of 3 are up')
  since.push(...(await pinSome(b, 'meanwhile', 1)))
  expect((await a.ctl('peers', 'rm', '--force', b.id)).code).not.toBe(0)

  // The peer remembers that it has diverged, even with no other peer to tell it.
  await Promise.all(peers.map((peer) => peer.kill()))
  c.start()
  expect(await untilOutOfService(c)).toBe(file)
  await start(a, b)

  expect(await c.stop()).toBe(0)
  expect((await c.service(['state', 'verify'])).stdout).toContain(advice)
  expect((await c.service(['state', 'cleanup'], {}, 'y\n')).code).toBe(0)
  c.start({ args: ['--bootstrap', a.address] })
  await c.ready()
  await c.ctlOk('restore', '--merge', file)
  for (const peer of peers) await expectPins(peer, [...early, ...onlyInNewest, ...since], '?consistent=true')
})

it('after a crash, a diverged peer that starts first does not win the vote of the next one', async () => {
  await using cluster = await TestCluster.create()
  const [a, b, c] = await cluster.addPeers(3, NO_IPFS)
  if (!a || !b || !c) throw new Error('three peers')
  const stop = (...peers: Peer[]) => Promise.all(peers.map((peer) => peer.stop()))
  await cluster.startFixed()
  const early = await pinSome(a, 'early', 3)
  for (const peer of cluster.peers) await expectPins(peer, early, '?consistent=true')
  await Promise.all([copy(a), copy(b), c.stop()])
  // Restart the cluster twice. Each election raises the term, so c's log will be more up to date than the backups of
  // a and b.
  await start(a, b, c)
  await stop(a, b, c)
  await start(a, b, c)
  const late = await pinSome(c, 'late', 12)
  await expectPins(c, [...early, ...late], '?consistent=true')
  await Promise.all(cluster.peers.map((peer) => peer.kill()))
  await Promise.all([a, b].map(rollBack))
  await start(a, b)
  const kept = [...early, ...(await pinSome(a, 'since', 3))]
  for (const peer of [a, b]) await expectPins(peer, kept, '?consistent=true')
  await stop(a, b)

  a.log = ''
  c.start()
  a.start()
  await within(15_000, [a, c], async () => expect(a.log).toContain('have different pinsets after log entry'))
  await start(b)
  const saved = await readFile(await untilOutOfService(c), 'utf8')
  expect(late.filter((cid) => !saved.includes(cid))).toEqual([])
  await a.ready()
  for (const peer of [a, b]) await expectPins(peer, kept, '?consistent=true')
})
