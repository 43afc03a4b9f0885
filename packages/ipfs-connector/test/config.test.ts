import { canonicalCid } from '@cluster/interface/forms'
import { ipfsHttpConfig } from '@cluster/ipfs-connector'
import { bytesOf, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { endpointOf } from '../src/kubo/endpoint.ts'
import { JsonLines } from '../src/kubo/json-lines.ts'
import { plainPath, rootOf } from '../src/path.ts'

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

describe('the embedded section', () => {
  it.each([
    ['10GB', 10e9],
    ['512MiB', 512 * 2 ** 20],
    ['1.5 TB', 1.5e12],
    ['1000', 1000],
    ['10gb', 10e9],
    ['2kib', 2048],
    ['.5GB', 5e8],
    ['0', 0],
    ['10x', undefined],
    ['', undefined],
    ['-1GB', undefined],
  ])("accepts Kubo's size format: %s", (text, bytes) => {
    expect(bytesOf(text)).toBe(bytes)
    expect(embeddedConfig.safeParse({ storage_max: text }).success).toBe(bytes !== undefined)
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

const V0 = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const V1 = 'bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq'

it.each([
  [V0, V0],
  [V1, V1],
  [V1.toUpperCase(), V1],
  ['zb2rhe5P4gXftAwvA4eXQ5HJwsER2owDyS9sKaQRRVQPn93bA', 'bafkreidon73zkcrwdb5iafqtijxildoonbwnpv7dyd6ef3qdgads2jc4su'],
  ['bafkqaaa', 'bafkqaaa'],
  [V0.slice(0, -1), undefined],
  [V1.slice(0, -1), undefined],
  [V1.slice(0, -10), undefined],
  ['baxx', undefined],
  ['', undefined],
])('the canonical form of %s is %s', (text, expected) => {
  if (expected === undefined) expect(() => canonicalCid(text)).toThrow()
  else expect(canonicalCid(text)).toBe(expected)
})

describe('content paths', () => {
  it.each([
    [V1, `/ipfs/${V1}`, V1],
    [`/ipfs/${V1}/`, `/ipfs/${V1}`, V1],
    [`/ipfs/${V1.toUpperCase()}`, `/ipfs/${V1}`, V1],
    [`/ipfs/${V1}/a/b`, `/ipfs/${V1}/a/b`, undefined],
    [`${V1}/a`, `/ipfs/${V1}/a`, undefined],
    [`/ipld/${V1}`, `/ipld/${V1}`, V1],
    ['/ipns/example.com', '/ipns/example.com', undefined],
  ])('%s is %s', (text, path, cid) => {
    expect(plainPath(text)).toEqual({ path, cid })
  })

  it.each(['', '/', '/ipfs', '/ipfs/', '/ipfs/x', '/nonsense/x', 'x/y'])('%j is invalid', (text) => {
    expect(() => plainPath(text)).toThrow(expect.objectContaining({ code: 'BAD_REQUEST' }))
  })

  it('must resolve to immutable content', () => {
    expect(rootOf(`/ipfs/${V1}`)).toBe(V1)
    expect(() => rootOf('/ipns/example.com')).toThrow(expect.objectContaining({ code: 'IPFS_FAILED' }))
  })
})

describe('newline-delimited JSON', () => {
  const read = (...chunks: Uint8Array[]) => {
    const lines = new JsonLines()
    return [...chunks.flatMap((chunk) => lines.push(chunk)), ...lines.end()]
  }
  const bytes = (text: string) => new TextEncoder().encode(text)

  it('can be split anywhere, even inside a character', () => {
    const whole = bytes('{"a":"ü"}\n\n{"b":2}')
    for (let i = 0; i <= whole.length; i++) {
      expect(read(whole.subarray(0, i), whole.subarray(i))).toEqual([{ a: 'ü' }, { b: 2 }])
    }
  })

  it('can be empty', () => {
    expect(read()).toEqual([])
    expect(read(bytes('\n'), bytes(' \n'))).toEqual([])
  })

  it('rejects invalid JSON and overlong lines', () => {
    expect(() => read(bytes('{"a":1}\n{"b"'))).toThrow('IPFS sent invalid JSON')
    const chunks = Array.from({ length: 6 }, () => bytes('x'.repeat(1024 * 1024)))
    expect(() => read(...chunks)).toThrow('line that is too long')
  })
})

it('the embedded configuration accepts the key names used in service.json', () => {
  const section = {
    listen_multiaddress: '/ip4/127.0.0.1/tcp/4001',
    announce_multiaddress: ['/dns4/peer.example/tcp/4001'],
  }
  expect(embeddedConfig.parse(section)).toMatchObject({
    listen_multiaddresses: ['/ip4/127.0.0.1/tcp/4001'],
    announce_multiaddresses: ['/dns4/peer.example/tcp/4001'],
  })
})
