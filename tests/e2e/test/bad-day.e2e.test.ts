import { once } from 'node:events'
import { request } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pathToFileURL } from 'node:url'
import { expect, it } from 'vitest'
import { expectGoodStart, leaderOf, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { Elections, PLAIN } from '../src/elections.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf, expectPins, moreWrites, pin, SteadyWriter } from '../src/pins.ts'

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
