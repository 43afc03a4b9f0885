import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { addText, pinnedEverywhere, unpin } from '../src/pins.ts'

/**
 * Enough events to exceed the logger's rate limit of 20 similar lines per period, even if the burst spans two periods.
 */
const BURST = 50

/** Returns the lines of a peer's log that contain this text, starting at the given offset. */
const linesOf = (peer: Peer, text: string, from = 0): string[] =>
  peer.log
    .slice(from)
    .split('\n')
    .filter((line) => line.includes(text))

async function leaderOf(peers: readonly Peer[]): Promise<{ leader: Peer; others: Peer[] }> {
  const [asked] = peers
  const response = await fetch(`${asked?.restUrl}/health/ready`)
  const { leader: id }: { leader: string } = JSON.parse(await response.text())
  const leader = peers.find((peer) => peer.id === id)
  if (leader === undefined) throw new Error(`${id} is the leader, but not one of the peers`)
  return { leader, others: peers.filter((peer) => peer !== leader) }
}

it('logs changes with their origin and outcome, summarizes bursts, and warns about a lost leader but not a clean stop', async () => {
  await using cluster = await TestCluster.create()
  const { peers } = cluster
  const [a, b, c] = await cluster.addPeers(3)
  if (!a || !b || !c) throw new Error('three peers')
  await cluster.startFixed()

  const cid = await addText(a, 'notes.txt', 'notes', '&name=notes')
  await pinnedEverywhere(c, cid, peers)
  await unpin(b, cid)
  await within(20_000, peers, async () => {
    for (const peer of peers) {
      expect(linesOf(peer, `\tIPFS: pinned\t{"cid":"${cid}"`)).toHaveLength(1)
      expect(linesOf(peer, `\tIPFS: unpinned\t{"cid":"${cid}"`)).toHaveLength(1)
    }
  })
  const asked = `{"cid":"${cid}","name":"notes","from":"127.0.0.1"}`
  expect(peers.flatMap((peer) => linesOf(peer, 'INFO\tcluster\tpinset: '))).toEqual([
    expect.stringContaining(`pinset: pin\t${asked}`),
    expect.stringContaining(`pinset: unpin\t${asked}`),
  ])

  const { leader, others } = await leaderOf(peers)
  const beforeKill = new Map(peers.map((peer) => [peer, peer.log.length]))
  await leader.kill()
  await within(20_000, peers, async () => {
    for (const peer of others) {
      expect(linesOf(peer, '\tWARN\traft\tlost the leader', beforeKill.get(peer))).toHaveLength(1)
      expect(linesOf(peer, '\tnew leader\t', beforeKill.get(peer))).toHaveLength(1)
    }
  })
  leader.start()
  await leader.ready()
  await within(20_000, peers, async () => {
    for (const peer of others) expect(linesOf(peer, `\tconnected to ${leader.id}`).length).toBeGreaterThan(0)
  })

  const next = await leaderOf(peers)
  await Promise.all(Array.from({ length: BURST }, (_, i) => addText(next.leader, `${i}`, `of many: ${i}`)))
  const lengths = new Map(peers.map((peer) => [peer, peer.log.length]))
  expect(await next.leader.stop()).toBe(0)
  const sums = linesOf(next.leader, '\tpinset: pin').map((line) => Number(/"more":(\d+)/.exec(line)?.[1] ?? 1))
  expect(sums.length).toBeLessThan(BURST)
  expect(sums.reduce((sum, count) => sum + count, 0)).toBe(next.leader === a ? BURST + 1 : BURST)
  await within(20_000, peers, async () => {
    for (const peer of next.others) expect(linesOf(peer, '\tnew leader\t', lengths.get(peer))).toHaveLength(1)
  })
  for (const peer of peers) expect(linesOf(peer, '\tWARN\t', lengths.get(peer))).toEqual([])
})
