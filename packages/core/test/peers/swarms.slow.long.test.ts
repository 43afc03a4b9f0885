import { type Metric, pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/ipfs-connector'
import { MemoryState } from '@cluster/pinset/harness'
import { defaultTrackerConfig, MemoryLedger } from '@cluster/replica'
import { systemClock as clock, Workers } from '@cluster/runtime'
import { eventually, Kubo, kuboMissing, MemoryLogger, skipFor } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { encodePing } from '../../src/membership/peers/identity.ts'
import { SwarmLinks } from '../../src/membership/peers/swarms.ts'
import { trackerOf } from '../support/tracker.ts'
import { peerIdAt } from '../support/world.ts'

const missing = await kuboMissing()

it('a real Kubo fetches from a member among a hundred that is not its neighbour', skipFor(missing), async () => {
  const started = await Promise.all([Kubo.start(), Kubo.start()])
  await using own = started[0]
  await using other = started[1]
  const members = Array.from({ length: 100 }, (_, i) => peerIdAt(i)).sort()
  const [self = '', holder = ''] = [members[0], members[50]]
  const cid = await other.ipfs('add', '-Q', import.meta.filename)
  const ipfsId = await other.ipfs('id', '-f', '<id>')
  const identity = { peername: '', ipfsId, ipfsAddresses: await other.swarmAddresses() }
  const value = encodePing(identity, { leavesToOthers: [], upkeep: [] })
  const ping: Metric = {
    name: 'ping',
    peer: holder,
    value,
    expire: 0n,
    valid: true,
    weight: 0n,
    partitionable: false,
    receivedAt: 0n,
  }
  const logger = new MemoryLogger()
  const ipfs = new KuboConnector({ config: ipfsHttpConfig.parse({ node_multiaddress: own.api }), clock, log: logger })
  const workers = new Workers({ clock, logger }).group()
  const links = new SwarmLinks({
    workers,
    self,
    ipfs,
    clock,
    logger,
    intervalMs: 3_600_000,
    monitor: { latest: () => [ping], onMetric: () => () => {} },
    members: () => members,
    addresses: { addressesOf: () => [`/ip4/127.0.0.1/tcp/9096/p2p/${holder}`] },
    hasStalledPins: () => false,
  })
  const state = new MemoryState()
  const tracker = trackerOf({
    self,
    state,
    ipfs,
    clock,
    logger,
    config: defaultTrackerConfig,
    ledger: new MemoryLedger(),
    sources: {
      members: () => members.slice(1),
      holdings: async (peer, cids) => cids.map(() => (peer === holder ? 'pin' : 'none')),
      connect: (peer, options) => links.connectTo(peer, options),
    },
    handover: async () => ({ held: 0, needed: 1 }),
  })
  state.onChange((changes) => tracker.apply(changes))
  onTestFinished(async () => void (await Promise.all([tracker.stop(), workers.stop(), links.stop(), ipfs.stop()])))
  await workers.start()
  await tracker.start()
  expect(await ipfs.swarmPeers()).toEqual([])

  state.pin(pinOf(cid))
  await eventually(async () => (await own.ipfs('pin', 'ls', '--type=recursive')).includes(cid), { timeoutMs: 20_000 })
  expect(await ipfs.askedPeers()).toEqual([ipfsId])
  await ipfs.releaseSwarms([ipfsId])
  expect([await ipfs.askedPeers(), await ipfs.swarmPeers()]).toEqual([[], [ipfsId]])
})
