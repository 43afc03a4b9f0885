import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { dashboardUrls } from '../src/peer/dashboard-urls.ts'

test.each([
  ['/ip4/127.0.0.1/tcp/9094', ['http://127.0.0.1:9094/ui/']],
  ['/ip4/0.0.0.0/tcp/80', ['http://localhost:80/ui/', 'http://10.0.0.1:80/ui/', 'http://[fd00::1]:80/ui/']],
  ['/ip6/::1/tcp/1', ['http://[::1]:1/ui/']],
  ['/dns4/peer.example/tcp/2', ['http://peer.example:2/ui/']],
  ['/unix/run/api.sock', []],
])('returns the dashboard URLs for %s', (address, urls) => {
  expect(dashboardUrls([address], { certificate: undefined, hostname: 'one', ips: ['10.0.0.1', 'fd00::1'] })).toEqual(
    urls,
  )
})

/** For one.example, two.example, *.pods.example, 127.0.0.1 and 10.0.0.1. Its common name is peer.example. */
const certificate = new X509Certificate(readFileSync(new URL('tls/cert.pem', import.meta.url)))

test.each([
  ['/ip4/0.0.0.0', 'one', '10.0.0.1', ['10.0.0.1', '127.0.0.1']],
  ['/ip4/0.0.0.0', 'two', '10.0.0.2', ['two.example', '127.0.0.1']],
  ['/ip4/10.0.0.2', 'other', '10.0.0.2', ['one.example', 'two.example']],
  ['/ip4/127.0.0.1', 'one', '10.0.0.1', ['127.0.0.1']],
  ['/dns4/a.pods.example', 'one', '10.0.0.1', ['a.pods.example']],
  ['/dns4/peer.example', 'one', '10.0.0.1', ['one.example']],
])('with TLS on %s of the machine %s (%s), uses the names %j of the certificate', (address, hostname, ip, hosts) => {
  expect(dashboardUrls([`${address}/tcp/1`], { certificate, hostname, ips: [ip] })).toEqual(
    hosts.map((host) => `https://${host}:1/ui/`),
  )
})
