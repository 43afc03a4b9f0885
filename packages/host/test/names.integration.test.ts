import { createSocket } from 'node:dgram'
import dns from 'node:dns'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { dns as namesBy } from '@multiformats/dns'
import { decode, encode } from 'dns-packet'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { startPeer } from './hosts.ts'

/** Starts a DNS server on loopback with these TXT records, and a resolver that queries it. */
async function namesFrom(records: Readonly<Record<string, readonly string[]>>) {
  const socket = createSocket('udp4')
  socket.on('message', (message, { port, address }) => {
    const { id, questions = [] } = decode(message)
    const answers = questions.flatMap(({ name }) =>
      (records[name] ?? []).map((data) => ({ type: 'TXT' as const, name, ttl: 60, data })),
    )
    const rcode = answers.length > 0 ? 0 : 3
    socket.send(encode({ id: id ?? 0, type: 'response', flags: 0x8180 | rcode, questions, answers }), port, address)
  })
  socket.bind(0, '127.0.0.1')
  await once(socket, 'listening')
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${socket.address().port}`])
  const ask = async (name: string) => {
    const texts = await resolver.resolveTxt(name)
    const Answer = texts.map((chunks) => ({ name, type: 16, TTL: 60, data: chunks.join('') }))
    return { Status: 0, TC: false, RD: true, RA: true, AD: false, CD: false, Question: [{ name, type: 16 }], Answer }
  }
  return {
    dns: namesBy({ resolvers: { '.': ask } }),
    [Symbol.asyncDispose]: async () => void socket.close(),
  }
}

describe('hostnames in addresses', () => {
  it('/dnsaddr resolves to the address of the requested peer, and is kept', async () => {
    await using b = await startPeer()
    await using other = await startPeer()
    const records = [...other.addresses(), ...b.addresses()].map((address) => `dnsaddr=${address}`)
    await using names = await namesFrom({ '_dnsaddr.cluster.test': records })
    await using a = await startPeer({}, { dns: names.dns })
    const name = `/dnsaddr/cluster.test/p2p/${b.id}`
    await a.book.learn([name])
    await a.connections.connect(b.id)
    expect(a.connections.isConnected(b.id)).toBe(true)
    expect(a.connections.isConnected(other.id)).toBe(false)
    expect(a.book.addressesOf(b.id)).toContain(name)
  })

  it('/dnsaddr reaches a peer even if its first address is dead', async () => {
    await using b = await startPeer()
    const silent = createServer().listen(0, '127.0.0.1')
    onTestFinished(() => void silent.close())
    await once(silent, 'listening')
    const { port } = silent.address() as AddressInfo // a listening TCP server has an AddressInfo
    const records = [`/ip4/127.0.0.1/tcp/${port}/p2p/${b.id}`, ...b.addresses()].map((address) => `dnsaddr=${address}`)
    await using names = await namesFrom({ '_dnsaddr.cluster.test': records })
    await using a = await startPeer({ dialTimeoutMs: 500 }, { dns: names.dns })
    await a.book.learn([`/dnsaddr/cluster.test/p2p/${b.id}`])
    await a.connections.connect(b.id)
    expect(a.connections.isConnected(b.id)).toBe(true)
  })

  it('a /dnsaddr that does not exist or does not list the peer is reported', async () => {
    await using b = await startPeer()
    await using other = await startPeer()
    await using names = await namesFrom({ '_dnsaddr.cluster.test': other.addresses().map((one) => `dnsaddr=${one}`) })
    await using a = await startPeer({}, { dns: names.dns })
    await a.book.learn([`/dnsaddr/nowhere.test/p2p/${b.id}`])
    await expect(a.connections.connect(b.id)).rejects.toThrow(/the hostname does not resolve/)
    await using c = await startPeer({}, { dns: names.dns })
    await c.book.learn([`/dnsaddr/cluster.test/p2p/${b.id}`])
    await expect(c.connections.connect(b.id)).rejects.toThrow(/no dnsaddr record with a TCP address for this peer/)
  })

  it.each([
    ['dns4', '127.0.0.1', 4],
    ['dns6', '::1', 6],
  ] as const)('/%s is dialled', async (kind, ip, family) => {
    // Mock the DNS lookup, because not every system has a hostname that resolves to ::1.
    vi.spyOn(dns, 'lookup').mockImplementation((_: string, ...rest: unknown[]) => {
      const found = rest.at(-1)
      if (typeof found === 'function') found(null, [{ address: ip, family }])
    })
    onTestFinished(() => void vi.restoreAllMocks())
    await using a = await startPeer()
    await using b = await startPeer({ listen: [`/ip${family}/${ip}/tcp/0`] })
    await a.book.learn(b.addresses().map((address) => address.replace(`/ip${family}/${ip}`, `/${kind}/peer.test`)))
    await a.connections.connect(b.id)
    expect(a.connections.isConnected(b.id)).toBe(true)
  })
})
