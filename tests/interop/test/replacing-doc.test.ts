import { readFile } from 'node:fs/promises'
import { expectGoodStart } from '@cluster/e2e/checks.ts'
import { Peer } from '@cluster/e2e/peer.ts'
import { cidOf } from '@cluster/e2e/pins.ts'
import { expect, it } from 'vitest'
import { GoService, NEEDS_GO_SERVICE } from '../src/go-service.ts'
import { equalPinsets, MixedCluster } from '../src/mixed.ts'
import { call } from '../src/rest.ts'

const DOC = new URL('../../../docs/operations/replacing-go.md', import.meta.url)
const EXAMPLE_PEER_ID = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const EXAMPLE_ADDRESS = `/ip4/192.0.2.1/tcp/9096/p2p/${EXAMPLE_PEER_ID}`
/** A removal reads the remaining replicas, and the fake Kubo has the blocks of such CIDs only. */
const CID = cidOf('replacing Go')

const portOf = (address: string): number => Number(/\/tcp\/(\d+)|:(\d+)$/.exec(address)?.slice(1).find(Boolean))

/** A TypeScript peer that uses a Go peer's configuration directory and ports. */
const replacementFor = (go: GoService): Peer =>
  new Peer({
    name: `${go.name}, replaced`,
    folder: go.folder,
    ports: { cluster: portOf(go.address), rest: portOf(go.restUrl), proxy: 0, pinsvc: 0, swarm: 0 },
    secret: '',
    ipfs: { kubo: '' },
    env: {},
  })

it('the commands in replacing-go.md replace Go raft peers in place', NEEDS_GO_SERVICE, async () => {
  const [, section = ''] = (await readFile(DOC, 'utf8')).split(/^## .*$/m)
  const commands = [...section.matchAll(/^\$ (\S+) (.*)$/gm)].map(([, program, args = '']) => ({
    program,
    args: args.split(' '),
  }))
  expect(commands.map(({ program }) => program)).toEqual([
    'ipfs-cluster-ctl',
    'ipfs-cluster-service',
    'ipfs-cluster-ctl',
  ])
  const [remove, start, list] = commands
  if (!remove || !start || !list) throw new Error('expected three commands')

  await using cluster = await MixedCluster.create()
  const group = (await cluster.bootstrapGo('ipfs-cluster-service', 3)).filter((peer) => peer instanceof GoService)
  const peers = group.map(replacementFor)
  const [first] = group
  if (!first) throw new Error('expected three peers')
  await call(first, 'POST', `/pins/${CID}`)
  try {
    for (const [n, go] of group.entries()) {
      const [member, peer] = [peers[(n + 1) % peers.length], peers[n]]
      if (!member || !peer) throw new Error('expected three peers')
      await member.ctlOk(...remove.args.map((arg) => (arg === EXAMPLE_PEER_ID ? go.id : arg)))
      await go.exited()
      const [, ...flags] = start.args.map((arg) => (arg === EXAMPLE_ADDRESS ? member.address : arg))
      peer.start({ args: flags })
      await peer.ready()
      expect(await peer.ctlOk(...list.args)).toContain('Sees 2 other peers')
    }
    await expectGoodStart(peers)
    expect([...(await equalPinsets(peers)).keys()]).toEqual([CID])
  } finally {
    await Promise.all(peers.map((peer) => (peer.running ? peer.stop() : undefined)))
  }
})
