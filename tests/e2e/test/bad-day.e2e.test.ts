import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync } from 'node:fs'
import { request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import { NEEDS_ROOT } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { expectGoodStart, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { Elections, PLAIN } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, pin, SteadyWriter } from '../src/pins.ts'
import { fillDisk } from '../src/small-disk.ts'

/** Use `STILL_SECONDS=60 pnpm exec vitest run --project e2e bad-day` for a longer freeze. */
const FREEZE_MS = Number(process.env.STILL_SECONDS ?? 3) * 1_000
const LIMIT_MS = 120_000 + FREEZE_MS

/** Requests a consistent pinset listing. Resolves once the request is sent, with a promise for the response. */
async function requestPins(peer: Peer): Promise<{ answer: Promise<{ status: number | undefined; body: string }> }> {
  const asked = request(`${peer.restUrl}/allocations?consistent=true`)
  const answer = once(asked, 'response').then(async ([response]) => ({
    status: response.statusCode,
    body: await text(response),
  }))
  asked.end()
  await once(asked, 'finish')
  return { answer }
}

async function leaderOf(peers: readonly Peer[]): Promise<Peer> {
  const asked = peers.find(({ running }) => running)
  const { leader } = JSON.parse(await (await fetch(`${asked?.restUrl}/health/ready`)).text())
  const found = peers.find(({ id }) => id === leader)
  if (found === undefined) throw new Error(`${leader} is the leader, but not one of this test's peers`)
  return found
}

/** Resolves after some more writes have been acknowledged. */
function moreWrites(writer: SteadyWriter, peers: readonly Peer[]): Promise<void> {
  const before = writer.acknowledged.size
  return within(20_000, peers, async () => expect(writer.acknowledged.size).toBeGreaterThan(before + 100))
}

it(
  'loses no acknowledged pin to a frozen leader, a one-hour clock jump or kill -9 of all peers under load',
  async () => {
    await using cluster = await TestCluster.create()
    const env = {
      ...PLAIN.env,
      NODE_OPTIONS: `${process.env.NODE_OPTIONS} --import=${pathToFileURL(join(import.meta.dirname, '../src/wall-clock.ts'))}`,
      CLUSTER_STATESYNCINTERVAL: '1s',
    }
    const peers = await cluster.addPeers(3, { ...PLAIN, env })
    await cluster.startFixed()
    const frozen = await leaderOf(peers)
    const others = peers.filter((peer) => peer !== frozen)
    let targets: readonly Peer[] = peers
    const writer = new SteadyWriter(() => targets, 'bad day', 100)
    await moreWrites(writer, peers)

    frozen.signal('SIGSTOP')
    targets = others
    const stoppedAt = performance.now()
    await moreWrites(writer, others)
    await new Promise((resolve) => setTimeout(resolve, Math.max(0, FREEZE_MS - (performance.now() - stoppedAt))))
    const before = [...writer.acknowledged]
    // Send a consistent read to the frozen leader, so that this read is the first request to be handled when the
    // process resumes. The old leader must not respond as if it were still the leader.
    const { answer } = await requestPins(frozen)
    frozen.signal('SIGCONT')
    const { status, body } = await answer
    if (status === 200) expect(before.filter((cid) => !body.includes(cid))).toEqual([])
    else expect(status, body).toBeGreaterThanOrEqual(500)
    await frozen.ready()
    await expectPins(frozen, before)

    targets = peers
    const soon = cidOf('expires in 30 minutes')
    await pin(frozen, soon, '?expire-in=30m')
    for (const peer of peers) peer.signal('SIGUSR2')
    await within(10_000, peers, async () => {
      for (const { log } of peers) expect(log).toContain('the system clock jumped forward')
    })
    await moreWrites(writer, peers)
    for (const peer of peers) await expectPins(peer, [soon])

    await Promise.all(peers.map((peer) => peer.kill()))
    const acknowledged = await writer.stop()
    for (const peer of peers) peer.start()
    await Promise.all(peers.map((peer) => peer.ready()))
    for (const peer of peers) await expectPins(peer, [soon, ...acknowledged])
    await expectGoodStart(peers)
    const elections = new Elections()
    for (const { log } of peers) elections.read(log)
    expect(elections.leadersPerTerm).toBe(1)
  },
  LIMIT_MS,
)

it(
  'the leader, then a follower, outlives a full disk without losing pins, and accepts pins again once space is freed',
  NEEDS_ROOT,
  async () => {
    await using cluster = await TestCluster.create()
    await using disks = new AsyncDisposableStack()
    const peers = await cluster.addPeers(3, PLAIN)
    const diskOf = (peer: Peer) => join(cluster.folder, `disk of ${peer.name}`)
    for (const peer of peers) {
      const disk = diskOf(peer)
      mkdirSync(disk)
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', disk])
      disks.defer(async () => {
        await peer.kill()
        execFileSync('umount', [disk])
      })
      await peer.configure({ 'consensus.raft.data_folder': join(disk, 'raft') })
    }
    await cluster.startFixed()
    const writer = new SteadyWriter(() => peers.filter(({ running }) => running), 'full disk', 100)
    await moreWrites(writer, peers)
    const leader = await leaderOf(peers)
    const follower = peers.find((peer) => peer !== leader)
    if (follower === undefined) throw new Error('a follower')
    for (const peer of [leader, follower]) {
      const filler = fillDisk(diskOf(peer))
      await within(30_000, peers, () => expect(pin(peer, cidOf(`${performance.now()}`))).rejects.toThrow('507'))
      await moreWrites(writer, peers)
      rmSync(filler)
      await within(10_000, peers, () => pin(peer, cidOf(`accepted by ${peer.name}`)))
    }
    const acknowledged = await writer.stop()
    // Use a consistent read, because a follower learns of the last commit a few milliseconds after the client does.
    for (const peer of peers) await expectPins(peer, acknowledged, '?consistent=true')
  },
)
