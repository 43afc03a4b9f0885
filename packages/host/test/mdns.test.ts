import { MemoryLogger } from '@cluster/testkit'
import multicastDns, { type MulticastDNS } from 'multicast-dns'
import { beforeEach, expect, it, type Mock, onTestFinished, vi } from 'vitest'
import { MdnsDiscovery } from '../src/index.ts'

const SELF = '12D3KooWGHTKzeT4KaLGLrbKKyT8zKrBPXAUBRzCAN6ZMDMo4M6M'
const OTHER = '12D3KooWFBFCDQzAkQSwPZLV883pKdsmb6urQ3sMjfJHUxn5GCVv'
const SERVICE = '_ipfs-cluster-discovery._udp.local'
const question = { questions: [{ name: SERVICE, type: 'PTR' }] }

let network: MulticastDNS
let answers: Mock
beforeEach(() => {
  // Use a private socket that sends nothing: port 5353 is shared by the whole machine.
  network = multicastDns({ port: 0, multicast: false })
  vi.spyOn(network, 'query').mockReturnValue()
  answers = vi.spyOn(network, 'respond').mockReturnValue()
})

async function startDiscovery(found: string[] = [], logger = new MemoryLogger()): Promise<MemoryLogger> {
  const discovery = new MdnsDiscovery({
    self: SELF,
    addresses: () => [`/ip4/10.0.0.1/tcp/9096/p2p/${SELF}`],
    onPeer: (others) => found.push(...others),
    logger,
    openNetwork: () => network,
  })
  await discovery.start()
  onTestFinished(() => discovery.stop())
  return logger
}

it('logs only once that mDNS is unavailable', async () => {
  const logger = await startDiscovery()
  for (let i = 0; i < 3; i++) network.emit('error', new Error('bind EADDRINUSE 0.0.0.0:5353'))
  expect(logger.lines.filter(({ level }) => level === 'warn')).toHaveLength(1)
})

it('sends one response to many simultaneous queries, and delays the response to the next one', async () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  await startDiscovery()
  for (let i = 0; i < 100; i++) network.emit('query', question)
  expect(answers).toHaveBeenCalledTimes(1)
  vi.advanceTimersByTime(1_000)
  expect(answers).toHaveBeenCalledTimes(2)
})

it('ignores hostnames, which anyone on the network could inject permanently', async () => {
  const found: string[] = []
  await startDiscovery(found)
  const told = [
    '/ip4/10.0.0.2/tcp/9096',
    '/dns4/evil.example/tcp/9096',
    '/dnsaddr/evil.example',
    '/ip6/fd00::2/tcp/9096',
  ]
  const data = told.map((address) => Buffer.from(`dnsaddr=${address}/p2p/${OTHER}`))
  network.emit('response', { answers: [{ name: `x.${SERVICE}`, type: 'TXT', data }] })
  expect(found).toEqual([`/ip4/10.0.0.2/tcp/9096/p2p/${OTHER}`, `/ip6/fd00::2/tcp/9096/p2p/${OTHER}`])
})

it('ignores the loopback addresses of another machine', async () => {
  const found: string[] = []
  await startDiscovery(found)
  const data = ['127.0.0.1', '10.0.0.2'].map((ip) => Buffer.from(`dnsaddr=/ip4/${ip}/tcp/9096/p2p/${OTHER}`))
  network.emit('response', { answers: [{ name: `x.${SERVICE}`, type: 'TXT', data }] })
  expect(found).toEqual([`/ip4/10.0.0.2/tcp/9096/p2p/${OTHER}`])
})
