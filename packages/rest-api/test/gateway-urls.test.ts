import { expect, it } from 'vitest'
import { cidUrl, siteUrl } from '../src/client/gateway-urls.ts'

const V1 = 'bafybeiczsscdsbs7ffqz55asqdf3smv6klcw3gofszvwlyarci47bgf354'
const V0 = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const LONG = `${V1}${'a'.repeat(51)}`
const LOCAL = { url: 'http://localhost:8080', hasSubdomains: true }
const BY_IP = { url: 'http://[2001:db8::1]:8080/', hasSubdomains: false }
const OFF = { url: undefined, hasSubdomains: false }

it.each([
  [LOCAL, V1, `http://${V1}.ipfs.localhost:8080/`],
  [LOCAL, V0, `http://localhost:8080/ipfs/${V0}/`],
  [LOCAL, LONG, `http://localhost:8080/ipfs/${LONG}/`],
  [BY_IP, V1, `http://[2001:db8::1]:8080/ipfs/${V1}/`],
  [OFF, V1, undefined],
])('a CID gets a subdomain only if the gateway has them and it fits: %o, %s', (gateway, cid, url) => {
  expect(cidUrl(gateway, cid)).toBe(url)
})

it.each([
  [LOCAL, { subdomain: 'blog.alice' }, 'http://blog.alice.localhost:8080/'],
  [{ url: 'https://example.net:443', hasSubdomains: true }, { host: 'example.org' }, 'https://example.org/'],
  [BY_IP, { host: 'example.org' }, 'http://example.org:8080/'],
  [BY_IP, { subdomain: 'blog' }, undefined],
  [OFF, { host: 'example.org' }, undefined],
])('a site has the scheme and the port of the gateway: %o, %o', (gateway, address, url) => {
  expect(siteUrl(gateway, address)).toBe(url)
})
