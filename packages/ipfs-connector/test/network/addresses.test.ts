import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { AddressGuard, isPublicIp } from '../../src/embedded/network/address-guard.ts'
import { gatewayOf } from '../../src/embedded/network/addresses.ts'
import { parseProviders } from '../../src/embedded/network/delegated-router.ts'

const PUBLIC = '11.0.0.1'
const records: Record<string, string[]> = {
  'inner.test': ['10.0.0.1'],
  'mixed.test': ['10.0.0.1', PUBLIC],
  'outer.test': [PUBLIC],
  '_dnsaddr.secure.test': ['dnsaddr=/dns4/outer.test/tcp/443/wss/p2p/ID'],
  '_dnsaddr.relay.test': ['dnsaddr=/dns4/mixed.test/tcp/1/p2p/RELAY'],
  '_dnsaddr.home.test': ['dnsaddr=/dnsaddr/relay.test/p2p/RELAY/p2p-circuit/p2p/ID'],
  '_dnsaddr.inner.test': ['dnsaddr=/dns4/inner.test/tcp/1/p2p/ID'],
  '_dnsaddr.mixed.test': ['dnsaddr=/dns4/mixed.test/tcp/1/p2p/ID', `dnsaddr=/ip4/${PUBLIC}/tcp/2/p2p/OTHER`],
  '_dnsaddr.loop.test': ['dnsaddr=/dnsaddr/loop.test', 'dnsaddr=/dnsaddr/loop.test'],
}
const dns = {
  resolve4: async (name: string) => records[name] ?? [],
  resolve6: async () => [],
  resolveTxt: vi.fn(async (name: string) => (records[name] ?? []).map((text) => [text])),
  cancel() {},
}
const dialable = (address: string, allowsPrivate = false) =>
  new AddressGuard(allowsPrivate, dns).dialable('ID', [address])

it.each([
  ...['127.0.0.1', '0.0.0.0', '169.254.1.1', '100.64.0.1', '224.0.0.1'].map((ip) => `/ip4/${ip}/tcp/1`),
  ...['::1', 'fe80::1', 'fd00::1', '0:0:0:0:0:FFFF:7f00:1', '2002:7f00:1::'].map((ip) => `/ip6/${ip}/tcp/1`),
  ...['inner.test', 'localhost', '127.0.0.1'].map((name) => `/dns4/${name}/tcp/1/ws`),
  '/dnsaddr/inner.test',
  ...['inner.test', 'mixed.test', '0x7f.1', 'outer.test@inner.test'].map((name) => `/dns4/${name}/tcp/1/wss`),
  `/ip4/${PUBLIC}/tcp/1/tls/sni/inner.test/ws`,
  '/ip4/10.0.0.1/tcp/1/p2p/RELAY/p2p-circuit',
  '/dns4/inner.test/tcp/1/wss/p2p/RELAY/p2p-circuit/p2p/ID',
])('accepts %s only if private addresses are allowed', async (address) => {
  await expect(dialable(address)).rejects.toMatchObject({ failure: { reason: 'private-address' } })
  expect(await dialable(address, true)).not.toEqual([])
})

it.each([
  '/unix/socket',
  'no address',
  `/ip4/${PUBLIC}/udp/1/ws`,
  '/p2p/RELAY/p2p-circuit',
  `/ip4/${PUBLIC}/tcp/1/p2p-circuit`,
  `/ip4/${PUBLIC}/udp/1/quic-v1/p2p/RELAY/p2p-circuit`,
  `/ip4/${PUBLIC}/tcp/1/p2p/RELAY/p2p-circuit/p2p/OTHER`,
  `/ip4/${PUBLIC}/tcp/1/p2p/RELAY/p2p-circuit/ip4/10.0.0.1/tcp/1`,
  `/ip4/${PUBLIC}/tcp/1/p2p/RELAY/p2p-circuit/p2p/OTHER/p2p-circuit`,
])('has no transport for %s', (address) =>
  expect(dialable(address)).rejects.toMatchObject({ failure: { reason: 'transport' } }),
)

it.each([
  ['/dnsaddr/secure.test', '/dns/outer.test/tcp/443/tls/ws'],
  ['/dns/outer.test/wss', '/dns/outer.test/tcp/443/tls/ws'],
  ['/ip4/10.0.0.1/tcp/1/tls/sni/outer.test/ws', '/dns/outer.test/tcp/1/tls/ws'],
  ['/dns/outer.test/tcp/80/ws', `/ip4/${PUBLIC}/tcp/80/ws`],
  ['/ip6/2a00::1/tcp/443', '/ip6/2a00::1/tcp/443'],
  ['/dnsaddr/home.test', `/ip4/${PUBLIC}/tcp/1/p2p/RELAY/p2p-circuit`],
])('dials %s at %s', async (address, checked) => expect(await dialable(address)).toEqual([`${checked}/p2p/ID`]))

it('lets no sequence of protocols lead to a host that is not public', async () => {
  const host = fc.constantFrom(`/ip4/${PUBLIC}`, '/ip4/10.0.0.1', '/ip6/::1', '/dns/mixed.test', '/dns/outer.test')
  const transport = fc.constantFrom('', '/ws', '/wss', '/tls/ws', '/tls/sni/inner.test/ws', '/tls/sni/outer.test/ws')
  const hop = fc.tuple(host, fc.constantFrom('', '/tcp/1'), transport, fc.constantFrom('', '/p2p/RELAY/p2p-circuit'))
  await fc.assert(
    fc.property(fc.array(hop, { minLength: 1, maxLength: 2 }), async (hops) => {
      for (const checked of await dialable(hops.flat().join('')).catch(() => []))
        expect(checked).not.toMatch(/10\.0\.0\.1|::1|inner|mixed/)
    }),
    { numRuns: 500 },
  )
})

it('replaces a name with its public addresses', async () => {
  expect(await dialable('/dnsaddr/mixed.test')).toEqual([`/ip4/${PUBLIC}/tcp/1/p2p/ID`])
  expect(isPublicIp('2a00::1')).toBe(true)
})

it('ends a dnsaddr loop', async () => {
  dns.resolveTxt.mockClear()
  await expect(dialable('/dnsaddr/loop.test')).rejects.toThrow('cannot dial')
  expect(dns.resolveTxt).toHaveBeenCalledTimes(8)
})

it('takes no embedded IPv4 address for public', async () => {
  const prefix = fc.constantFrom('::', '::ffff:', '0:0:0:0:0:ffff:', '64:ff9b::')
  await fc.assert(fc.property(prefix, fc.ipV4(), (start, ip) => !isPublicIp(start + ip)))
})

it('turns an HTTP multiaddress into an origin', async () => {
  await fc.assert(
    fc.property(fc.ipV6(), fc.nat(65_535), (ip, port) => {
      expect(gatewayOf(`/ip6/${ip}/tcp/${port}/tls/http`)).toBe(new URL(`https://[${ip}]:${port}`).origin)
      expect(gatewayOf(`/ip6/${ip}/tcp/${port}`)).toBeUndefined()
    }),
  )
})

it.each([
  ['/dns/a.test/https', 'https://a.test'],
  ['/dns4/a.test/tls/http/p2p/ID', 'https://a.test'],
  ['/dns/a.test/http', 'http://a.test'],
  [`/ip4/${PUBLIC}/tcp/8443/tls/sni/a.test/http`, 'https://a.test:8443'],
  ['/dns/a.test/tcp/443', undefined],
  ['/dns/a.test/tcp/443/wss', undefined],
  ['/dns/a.test/udp/443/http', undefined],
  ['no address', undefined],
])('the gateway at %s is %s', (address, url) => expect(gatewayOf(address)).toBe(url))

async function* chunks(text: string, size: number) {
  const bytes = Buffer.from(text)
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size)
}

it('reads the same providers from JSON and NDJSON, among unknown records and in any chunks', async () => {
  const record = fc.record({ ID: fc.stringMatching(/^\w{1,9}$/), Addrs: fc.uniqueArray(fc.string(), { maxLength: 3 }) })
  await fc.assert(
    fc.property(fc.array(record), fc.jsonValue(), fc.integer({ min: 1, max: 99 }), async (list, other, size) => {
      const Providers = [other, ...list]
      const lines = Providers.map((one) => JSON.stringify(one)).join('\n')
      const expected = list.map(({ ID, Addrs }) => ({ id: ID, addresses: Addrs }))
      expect(await Array.fromAsync(parseProviders(chunks(lines, size), 'application/x-ndjson'))).toEqual(expected)
      expect(await Array.fromAsync(parseProviders(chunks(JSON.stringify({ Providers }), size)))).toEqual(expected)
    }),
  )
})

it('takes a null list for an empty one, but refuses JSON without a list', async () => {
  const parse = (text: string) => Array.fromAsync(parseProviders(chunks(text, 64)))
  expect(await parse('{"Providers":null}')).toEqual([])
  await expect(parse('{"status":"ok"}')).rejects.toThrow('not a list of providers')
})

it.each(['application/json', 'application/x-ndjson'])('refuses an oversized %s response', (type) =>
  expect(Array.fromAsync(parseProviders(chunks(' '.repeat(2 ** 21), 2 ** 16), type))).rejects.toThrow('larger than'),
)
