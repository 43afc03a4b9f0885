import { describe, expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, pin } from '../src/pins.ts'

/** Shortens how long a consistent read waits for a leader. */
const SOON = { 'consensus.raft.wait_for_leader_timeout': '4s' }

async function start(): Promise<{ cluster: TestCluster; peers: [Peer, Peer, Peer] }> {
  const cluster = await TestCluster.create()
  const [a, b, c] = await cluster.addPeers(3, NO_IPFS)
  if (!a || !b || !c) throw new Error('three peers')
  for (const peer of [a, b, c]) await peer.configure(SOON)
  await cluster.startFixed()
  return { cluster, peers: [a, b, c] }
}

const read = (peer: Peer, cid: string, query = ''): Promise<Response> =>
  fetch(`${peer.restUrl}/allocations/${cid}${query}`)
const ageOf = (answer: Response): number => Number(answer.headers.get('x-cluster-age-ms'))

/** Reads `count` events from one peer's change feed. */
async function follow(peer: Peer, since: number, count: number): Promise<{ index: number; cid: string }[]> {
  const control = new AbortController()
  const headers = { accept: 'application/x-ndjson' }
  const answer = await fetch(`${peer.restUrl}/events?since=${since}`, { headers, signal: control.signal })
  if (answer.body === null) throw new Error('no events')
  let text = ''
  for await (const chunk of answer.body.pipeThrough(new TextDecoderStream())) {
    text += chunk
    const lines = text
      .split('\n')
      .slice(0, -1)
      .filter((line) => line !== '')
    if (lines.length < count) continue
    control.abort()
    return lines.map((line) => JSON.parse(line))
  }
  throw new Error(`the events ended: ${text}`)
}

describe('reads', () => {
  it('can be made consistent, so that every peer sees all acknowledged writes', async () => {
    const { cluster, peers } = await start()
    await using _ = cluster
    for (let n = 0; n < 15; n++) {
      const [writer, reader] = [peers[n % 3] ?? peers[0], peers[(n + 1) % 3] ?? peers[1]]
      const cid = cidOf(`read ${n}`)
      await pin(writer, cid)
      expect((await read(reader, cid, '?consistent=true')).status).toBe(200)
    }
  })

  it('report their staleness, and do not claim consistency without a quorum', async () => {
    const { cluster, peers } = await start()
    await using _ = cluster
    const [a, b, c] = peers
    const cid = cidOf('a')
    await pin(a, cid)
    expect(ageOf(await read(a, cid, '?consistent=true'))).toBeLessThan(5_000)
    await Promise.all([b.kill(), c.kill()])
    const refused = await read(a, cid, '?consistent=true')
    expect([refused.status, refused.headers.get('x-cluster-error')]).toEqual([500, 'NO_LEADER'])
    const old = ageOf(await read(a, cid))
    expect(old).toBeGreaterThan(1_000)
    await within(10_000, peers, async () => expect(ageOf(await read(a, cid))).toBeGreaterThan(old))
  })

  it('explain a pin with details from every peer', async () => {
    const { cluster, peers } = await start()
    await using _ = cluster
    const cid = cidOf('a')
    await pin(peers[0], cid)
    await within(10_000, peers, async () => {
      const explained: { peers: { cause: string; tracker: object | null }[] } = JSON.parse(
        await peers[0].ctlOk('--enc=json', 'pin', 'explain', cid),
      )
      expect(explained.peers).toHaveLength(3)
      for (const { cause, tracker } of explained.peers) {
        expect(cause).toContain('IPFS on this peer is unreachable')
        expect(tracker).not.toBeNull()
      }
    })
  })

  it('can resume the change feed on another peer', async () => {
    const { cluster, peers } = await start()
    await using _ = cluster
    const [a, b] = peers
    const cids = ['one', 'two', 'three', 'four'].map(cidOf)
    for (const cid of cids.slice(0, 2)) await pin(a, cid)
    const first = await follow(a, 0, 2)
    expect(first.map(({ cid }) => cid)).toEqual(cids.slice(0, 2))
    await a.kill()
    for (const cid of cids.slice(2)) await within(15_000, peers, () => pin(b, cid))
    const rest = await follow(b, first[1]?.index ?? 0, 2)
    expect(rest.map(({ cid }) => cid)).toEqual(cids.slice(2))
  })
})
