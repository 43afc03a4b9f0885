import type { Metric, MultiaddrText } from '@cluster/interface'
import { completeFake } from '@cluster/peer-kit/harness'
import { Workers } from '@cluster/runtime'
import { MemoryLogger, settle, VirtualClock } from '@cluster/testkit'
import { beforeEach, describe, expect, it } from 'vitest'
import { encodePing } from '../../src/membership/peers/identity.ts'
import { SwarmLinks, type SwarmLinksDeps } from '../../src/membership/peers/swarms.ts'

const INTERVAL_MS = 30_000
const address = '/ip4/10.0.0.2/tcp/4001'

/** The addresses of the cluster peers. */
let known: readonly MultiaddrText[]
let connected: string[]
/** The connected nodes that IPFS asks for content. Undefined means that IPFS asks all connected nodes. */
let asked: string[] | undefined
let dialled: (readonly MultiaddrText[])[]
let isReachable: boolean
let notifications: number
let clock: VirtualClock
let receive: (metric: Metric) => void

const pingOf = (peer: string, addresses: readonly MultiaddrText[]): Metric => ({
  name: 'ping',
  peer,
  value: encodePing(
    { peername: peer, ipfsId: `ipfs of ${peer}`, ipfsAddresses: addresses },
    { leavesToOthers: [], upkeep: [] },
  ),
  expire: 2n ** 62n,
  valid: true,
  weight: 0n,
  partitionable: false,
  receivedAt: 0n,
})

const start = async (intervalMs: number, changes: Partial<SwarmLinksDeps> = {}): Promise<SwarmLinks> => {
  const pings = new Map<string, Metric>()
  const workers = new Workers({ clock, logger: new MemoryLogger() }).group()
  const links = new SwarmLinks({
    workers,
    self: 'self',
    ipfs: completeFake({
      swarmPeers: async () => connected,
      ...(asked && { askedPeers: async () => asked ?? [] }),
      async connectSwarms(addresses, { isLasting } = {}) {
        dialled.push(addresses)
        if (!isReachable) return
        connected.push('ipfs of other')
        if (isLasting) asked?.push('ipfs of other')
      },
    }),
    monitor: {
      latest: () => [...pings.values()],
      onMetric(listener) {
        receive = (metric) => {
          pings.set(metric.peer, metric)
          listener(metric)
        }
        return () => {}
      },
    },
    members: () => ['self', 'other'],
    addresses: { addressesOf: () => known },
    intervalMs,
    hasStalledPins: () => false,
    clock,
    logger: new MemoryLogger(),
    ...changes,
  })
  links.onConnected(() => {
    notifications++
  })
  await workers.start()
  return links
}

beforeEach(() => {
  connected = []
  asked = undefined
  known = []
  dialled = []
  isReachable = true
  notifications = 0
  clock = new VirtualClock()
  receive = () => {}
})

it('connects to the IPFS node of a member as soon as it is known, and again when its address changes', async () => {
  await start(INTERVAL_MS)
  receive(pingOf('other', [address]))
  await settle()
  expect(dialled).toEqual([[`${address}/p2p/ipfs of other`]])
  receive(pingOf('other', [address]))
  await settle()
  expect(dialled).toHaveLength(1)
  connected = []
  receive(pingOf('other', ['/ip4/10.0.0.3/tcp/4001']))
  await settle()
  expect(dialled).toHaveLength(2)
})

it('always connects to the IPFS nodes of the trusted peers among many followers', async () => {
  const members = Array.from({ length: 200 }, (_, index) => `peer${index}`)
  const trusted = ['peer7', 'peer70', 'peer170']
  await start(INTERVAL_MS, { members: () => members, isTrusted: (peer) => trusted.includes(peer) })
  for (const peer of members) receive(pingOf(peer, [address]))
  await settle()
  expect(dialled.at(-1)).toHaveLength(8)
  expect(dialled.at(-1)).toEqual(expect.arrayContaining(trusted.map((peer) => `${address}/p2p/ipfs of ${peer}`)))
})

it('also dials the host of the cluster peer, if the IPFS node does not announce that address', async () => {
  known = ['/ip4/192.0.2.2/tcp/9096/p2p/other']
  await start(INTERVAL_MS)
  receive(pingOf('other', ['/ip4/127.0.0.1/tcp/4001/p2p/X', '/ip4/172.17.0.2/tcp/4001/p2p/X']))
  await settle()
  expect(dialled).toEqual([['/ip4/172.17.0.2/tcp/4001/p2p/X', '/ip4/192.0.2.2/tcp/4001/p2p/X']])
})

it('reconnects after IPFS loses its connections: immediately if notified, otherwise at the next check', async () => {
  const links = await start(INTERVAL_MS)
  receive(pingOf('other', [address]))
  await settle()
  connected = []
  links.connectNow()
  await settle()
  expect(dialled).toHaveLength(2)
  connected = []
  await clock.advance(INTERVAL_MS)
  expect(dialled).toHaveLength(3)
})

it('makes IPFS request content from a member that it already happened to be connected to', async () => {
  connected = ['ipfs of other']
  asked = []
  await start(INTERVAL_MS)
  receive(pingOf('other', [address]))
  await settle()
  expect(asked).toEqual(['ipfs of other'])
  await clock.advance(INTERVAL_MS)
  expect(dialled).toHaveLength(1)
  expect(notifications).toBe(1)
})

it('does not report a connection to an unreachable node', async () => {
  isReachable = false
  await start(INTERVAL_MS)
  receive(pingOf('other', [address]))
  await settle()
  expect(dialled).toHaveLength(1)
  expect(notifications).toBe(0)
})

it('connects nothing when disabled', async () => {
  const links = await start(0)
  links.connectNow()
  receive(pingOf('other', [address]))
  await clock.advance(INTERVAL_MS)
  expect(dialled).toEqual([])
})

describe('the links of one peer', () => {
  /** Starts the links of peer 0, whose IPFS node can reach all other nodes. */
  async function startAmong(count: number) {
    const members = Array.from({ length: count }, (_, i) => `peer ${String(i).padStart(2, '0')}`)
    const node = { peered: new Set<string>(), ever: new Set<string>(), most: 0, checks: 0, isStalled: false }
    const workers = new Workers({ clock, logger: new MemoryLogger() }).group()
    const links = new SwarmLinks({
      workers,
      self: 'peer 00',
      ipfs: completeFake({
        async swarmPeers() {
          node.checks++
          return [...node.peered]
        },
        async connectSwarms(addresses) {
          for (const each of addresses) for (const set of [node.peered, node.ever]) set.add(each.replace(/.*\//, ''))
          node.most = Math.max(node.most, node.peered.size)
        },
        async releaseSwarms(nodes) {
          for (const each of nodes) node.peered.delete(each)
        },
      }),
      monitor: {
        latest: () => members.map((peer) => pingOf(peer, [address])),
        onMetric(listener) {
          receive = listener
          return () => {}
        },
      },
      members: () => members,
      addresses: { addressesOf: () => [] },
      intervalMs: INTERVAL_MS,
      hasStalledPins: () => node.isStalled,
      clock,
      logger: new MemoryLogger(),
    })
    await workers.start()
    await clock.advance(INTERVAL_MS)
    return { members, node, links }
  }

  it.each([
    [10, 9],
    [33, 32],
    [100, 8],
  ])('among %i idle peers are %i', async (count, expected) => {
    expect((await startAmong(count)).node.ever.size).toBe(expected)
  })

  it('include the node of any member that has wanted content, and stay bounded', async () => {
    const { members, node, links } = await startAmong(100)
    const permanent = [...node.peered]
    for (const peer of [...members.slice(5, 96), 'peer 05']) {
      expect(await links.connectTo(peer)).toBe(true)
      expect(await links.connectTo(peer)).toBe(false)
      expect([...node.peered]).toEqual(expect.arrayContaining([...permanent, `ipfs of ${peer}`]))
    }
    expect(node.most).toBe(32)
  })

  it('reach every member in turn while a pin is stalled', async () => {
    const { node } = await startAmong(100)
    node.isStalled = true
    await clock.advance(6 * INTERVAL_MS)
    expect([node.ever.size, node.most]).toEqual([99, 32])
  })

  it('are not checked again for a ping in which only other values have changed', async () => {
    const { node } = await startAmong(10)
    const ping = pingOf('peer 01', [address])
    receive(ping)
    await settle()
    const before = node.checks
    receive({ ...ping, value: ping.value.replace('{', '{"in_sync":true,') })
    await settle()
    expect(node.checks).toBe(before)
  })
})
