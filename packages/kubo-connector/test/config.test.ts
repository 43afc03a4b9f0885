import { ipfsHttpConfig } from '@cluster/kubo-connector'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { endpointOf } from '../src/endpoint.ts'

describe('the ipfshttp section', () => {
  it('has the same defaults as Go', () => {
    expect(z.encode(ipfsHttpConfig, ipfsHttpConfig.parse({}))).toEqual({
      node_multiaddress: '/ip4/127.0.0.1/tcp/5001',
      connect_swarms_delay: '30s',
      ipfs_request_timeout: '5m0s',
      pin_timeout: '2m0s',
      unpin_timeout: '3h0m0s',
      repogc_timeout: '24h0m0s',
      informer_trigger_interval: 0,
      unpin_disable: false,
      private_swarm: false,
      authorization: '',
    })
  })

  it.each([
    [{ node_multiaddress: '/ip4/1.2.3.4/udp/5001' }, 'node_multiaddress'],
    [{ node_multiaddress: 'localhost:5001' }, 'node_multiaddress'],
    [{ pin_timeout: '-1s' }, 'pin_timeout'],
    [{ pin_timeout: 'soon' }, 'pin_timeout'],
    [{ informer_trigger_interval: -1 }, 'informer_trigger_interval'],
  ])('rejects %j', (section, path) => {
    const issues = ipfsHttpConfig.safeParse(section).error?.issues
    expect(issues?.[0]?.path).toEqual([path])
  })

  it('rejects unknown keys', () => {
    expect(ipfsHttpConfig.safeParse({ pin_method: 'refs' }).error?.issues[0]?.code).toBe('unrecognized_keys')
  })
})

it.each([
  ['/ip4/127.0.0.1/tcp/5001', 'http://127.0.0.1:5001', undefined],
  ['/ip6/::1/tcp/5001', 'http://[::1]:5001', undefined],
  ['/dns4/kubo/tcp/5001', 'http://kubo:5001', undefined],
  ['/dns/kubo.example/tcp/443/https', 'https://kubo.example:443', undefined],
  ['/dns4/kubo.example/tcp/443/tls/http', 'https://kubo.example:443', undefined],
  ['/ip4/127.0.0.1/tcp/5001/http', 'http://127.0.0.1:5001', undefined],
  ['/unix/run/ipfs/api.sock', 'http://localhost', '/run/ipfs/api.sock'],
  ['/unix//run/ipfs/api.sock', 'http://localhost', '/run/ipfs/api.sock'],
  ['/unix/%2Frun%2Fipfs%2Fapi.sock', 'http://localhost', '/run/ipfs/api.sock'],
])('%s is %s', (text, origin, socketPath) => {
  expect(endpointOf(text)).toEqual({ origin, socketPath })
})

it.each(['/ip4/127.0.0.1', '/ip4/127.0.0.1/tcp/5001/ws', '/unix', '/unix/', '/tcp/5001', '', 'http://127.0.0.1:5001'])(
  '%j is not a valid daemon address',
  (text) => {
    expect(endpointOf(text)).toBeUndefined()
  },
)
