import { expect, it } from 'vitest'
import { expectGoodStart } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { commandsOf } from '../src/pages.ts'
import type { Peer } from '../src/peer.ts'

const EXAMPLE_PEER_ID = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'

it('the commands in starting.md work as documented', async () => {
  await using cluster = await TestCluster.create()
  const [first, second] = await cluster.addPeers(2, { ipfs: { kubo: '/ip4/127.0.0.1/tcp/1' } })
  if (!first || !second) throw new Error('expected two peers')
  const stopped = async (peer: Peer) => {
    if (peer.running) expect(await peer.stop()).toBe(0)
  }
  let inits = 0
  let daemons = 0
  const run: [RegExp, (line: string) => Promise<void>][] = [
    [
      /^ipfs-cluster-service init$/,
      async () => {
        const peer = inits++ === 0 ? first : second
        const { code, stderr } = await peer.service(['init', '--force'], { CLUSTER_SECRET: cluster.secret })
        expect(code).toBe(0)
        if (peer === first) expect(stderr).toContain('peers invite')
        await peer.init(['--force'])
      },
    ],
    [
      /^ipfs-cluster-service daemon$/,
      async () => {
        // The first `daemon` command in the document starts the first peer. Each later `daemon` command restarts both
        // peers. Starting with a fixed peerset is tested in fixed-peerset.test.ts.
        const peers = daemons++ === 0 ? [first] : [first, second]
        for (const peer of peers) await stopped(peer)
        for (const peer of peers) peer.start()
        await Promise.all(peers.map((peer) => peer.ready()))
      },
    ],
    [
      /^ipfs-cluster-service daemon --bootstrap \/ip4\/192\.0\.2\.1\/tcp\/9096\/p2p\/12D3/,
      async () => {
        second.start({ args: ['--bootstrap', first.address] })
        await second.ready()
      },
    ],
    [/^ipfs-cluster-ctl peers ls$/, () => expectGoodStart([first, second])],
    [
      /^ipfs-cluster-service status$/,
      async () => {
        const { code, stdout } = await first.service(['status'])
        expect(code).toBe(0)
        expect(stdout).toMatch(/; (leader|voter, led by)/)
      },
    ],
    [
      /^ipfs-cluster-service doctor$/,
      async () => {
        const { stdout } = await first.service(['doctor'])
        expect(stdout).toMatch(/PASS/)
      },
    ],
    [
      new RegExp(`^ipfs-cluster-ctl peers rm ${EXAMPLE_PEER_ID}$`),
      async () => {
        await first.ctlOk('peers', 'rm', second.id)
        expect(await second.exited()).toBe(0)
      },
    ],
    [
      /^ipfs-cluster-service state cleanup$/,
      async () => {
        const { code } = await second.service(['state', 'cleanup', '--force'])
        expect(code).toBe(0)
      },
    ],
  ]
  const lines = await commandsOf('starting')
  expect(lines.length).toBeGreaterThan(5)
  for (const line of lines) {
    const step = run.find(([pattern]) => pattern.test(line))
    expect(step, `no test step for this command: ${line}`).toBeDefined()
    await step?.[1](line)
  }
})
