import { describe, expect, test } from 'vitest'
import { endpointText, parseHost } from '../src/client/host.ts'

describe('a host', () => {
  test.each([
    ['/ip4/127.0.0.1/tcp/9094', 'http://127.0.0.1:9094'],
    ['/ip4/127.0.0.1', 'http://127.0.0.1:9094'],
    ['/ip4/127.0.0.1/', 'http://127.0.0.1:9094'],
    ['/ip4/127.0.0.1/tcp/80/', 'http://127.0.0.1:80'],
    ['/ip6/::1/tcp/1', 'http://[::1]:1'],
    ['/ip6/::1', 'http://[::1]:9094'],
    ['/ip6/fe80::1%eth0/tcp/1', 'http://[fe80::1%eth0]:1'],
    ['/dns4/example.com/tcp/443/https', 'https://example.com:443'],
    ['/dns/example.com/tcp/443/tls/http', 'https://example.com:443'],
    ['/unix/tmp/api.sock', 'unix:/tmp/api.sock'],
    ['/ip4/127.0.0.1/tcp/9096/p2p/Qm', '/ip4/127.0.0.1/tcp/9096/p2p/Qm'],
    ['/dnsaddr/example.com', '/dnsaddr/example.com'],
    ['http://example.com', 'http://example.com:80'],
    ['https://example.com/', 'https://example.com:443'],
    ['http://[::1]:9094', 'http://[::1]:9094'],
    ['example.com:9094', 'http://example.com:9094'],
    ['localhost', 'http://localhost:9094'],
    ['localhost/', 'http://localhost:9094'],
    ['192.0.2.1', 'http://192.0.2.1:9094'],
    ['::1', 'http://[::1]:9094'],
    ['[::1]:80', 'http://[::1]:80'],
    ['example.com:80', 'http://example.com:80'],
    ['example.com/cluster', 'http://example.com:80'],
  ])('%s is %s', (host, text) => {
    expect(endpointText(parseHost(host))).toBe(text)
  })

  test('given as a multiaddress uses https with the tls option', () => {
    expect(parseHost('/ip4/127.0.0.1/tcp/9094', true).protocol).toBe('https:')
    expect(parseHost('example.com:1', true).protocol).toBe('https:')
    expect(parseHost('example.com', true)).toMatchObject({ protocol: 'https:', port: 9094 })
    expect(parseHost('http://example.com', true).protocol).toBe('http:')
  })

  test('may have a path prefix', () => {
    expect(parseHost('https://example.com/cluster/').base).toBe('/cluster')
  })

  test.each([
    '',
    '/',
    '/nonsense',
    '/ip4/1.2.3.4/udp/1',
    '/ip4/1.2.3.4/tcp/x',
    '/ip4/1.2.3.4/tcp/99999',
    '/ip4/127.0.0.1/tcp/1/p2p',
    'ftp://x',
    ':',
  ])('%j is rejected', (host) => expect(() => parseHost(host)).toThrow(TypeError))
})
