import { expect, it } from 'vitest'
import { clashOf } from '../../src/config/listeners.ts'
import { changed, read } from './golden-file.ts'

const withRestApi = (address: string) => read(changed({ 'api.restapi.http_listen_multiaddress': address }))

it.each([
  ['/ip4/127.0.0.1/tcp/9096', 'cluster.listen_multiaddress'],
  ['/ip4/0.0.0.0/tcp/9095', 'api.ipfsproxy.listen_multiaddress'],
])('the REST API on %s clashes with %s', (address, key) => {
  const { what } = clashOf(withRestApi(address)) ?? {}
  expect(what).toContain(key)
  expect(what).toContain('api.restapi.http_listen_multiaddress')
})

it.each(['/ip4/127.0.0.1/tcp/9094', '/ip4/127.0.0.2/tcp/9095', '/ip4/0.0.0.0/tcp/0', '/unix/run/api.sock'])(
  'the REST API on %s clashes with nothing',
  (address) => expect(clashOf(withRestApi(address))).toBeUndefined(),
)

it.each([
  ['/ip4/0.0.0.0/tcp/9094/http', '/ip4/0.0.0.0/tcp/9094'],
  ['/dns4/peer/tcp/9094/http', '/dns4/peer/tcp/9094'],
  ['/unix/run/tcp/1/http', '/unix/run/tcp/1/http'],
])('the listen address %s means %s', (written, meant) => {
  expect(withRestApi(written).api.restapi?.http_listen_multiaddress).toEqual([meant])
})

it.each([
  ['api.restapi.http_listen_multiaddress', '/ip4/0.0.0.0/tcp/7000', true],
  ['cluster.listen_multiaddress', '/ip4/127.0.0.1/tcp/7000', true],
  ['cluster.listen_multiaddress', '/ip4/0.0.0.0/tcp/7000', false],
  ['cluster.listen_multiaddress', '/ip4/0.0.0.0/tcp/7000/ws', false],
])('in %s, the second entry %s clashes with the first: %s', (key, address, clashes) => {
  expect(clashOf(read(changed({ [key]: ['/ip4/0.0.0.0/tcp/7000', address] }))) !== undefined).toBe(clashes)
})

it('two APIs cannot share a Unix socket', () => {
  const section = { http_listen_multiaddress: '/unix/run/api.sock' }
  expect(clashOf(read(changed({ api: { restapi: section, pinsvcapi: section } })))?.what).toContain('same socket')
})
