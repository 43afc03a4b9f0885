import { describe, expect, it } from 'vitest'
import { runRounds, type ScenarioName } from '../rounds/run-rounds.ts'
import { isSound, tallyText } from '../rounds/tally.ts'
import { TestCluster } from '../src/cluster.ts'

const DELAY_MS = 10
/** Each step of a round has its own timeout, so this one has to allow for two rounds on shared CPUs. */
const LIMIT_MS = 480_000

it('peers with added latency reach each other only through the proxy, at their announced address', async () => {
  await using cluster = await TestCluster.create({ delayMs: DELAY_MS })
  const peers = await cluster.addPeers(3, { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } })
  await cluster.startFixed()
  const told: string[] = []
  for (const peer of peers) {
    let shortest = Number.POSITIVE_INFINITY
    for (let i = 0; i < 10; i++) {
      // This request makes the peer query all the others.
      const started = performance.now()
      told.push(await (await fetch(`${peer.restUrl}/peers`)).text())
      shortest = Math.min(shortest, performance.now() - started)
    }
    expect(shortest, `round trip from ${peer.name} to the others`).toBeGreaterThanOrEqual(2 * DELAY_MS)
    told.push(await peer.readPeerstore())
  }
  // One peer may have dialed both others first, and then has no inbound connection.
  expect(cluster.links.filter(({ bytes }) => bytes > 0).length).toBeGreaterThanOrEqual(2)
  const proxied = cluster.links.reduce((sum, { connections }) => sum + connections, 0)
  expect(proxied, 'one connection for each pair of peers').toBeGreaterThanOrEqual(3)
  for (const { setup } of peers) {
    expect(told.join()).toContain(`/tcp/${setup.ports.announced}/`)
    expect(told.join()).not.toContain(`/tcp/${setup.ports.cluster}/`)
  }
})

/** `npx pnpm rounds` runs more rounds. */
describe('writes continue, with no acknowledged pin lost and no operator help, when', () => {
  it.each<[string, ScenarioName]>([
    ['the initial peer is removed and rejoins', 'founder'],
    ['any peer is removed, running or not, and rejoins', 'returning'],
    ['a peer of a fixed peerset loses its volume while another is down', 'lost-volume'],
    ['a peer moves between two clusters with the same secret, and its new cluster loses quorum', 'two-clusters'],
  ])(
    '%s',
    async (_, name) => {
      const { failure, tally, logs } = await runRounds(name, {
        rounds: 2,
        seed: 1,
        delayMs: DELAY_MS,
        pinsPerSecond: 8,
      })
      if (failure !== undefined) throw new Error(`${tallyText(tally)}; logs in ${logs}`, { cause: failure })
      expect(isSound(tally), `${tallyText(tally)}; logs in ${logs}`).toBe(true)
    },
    LIMIT_MS,
  )
})
