import { bytesOf, embeddedConfig } from '@cluster/ipfs-connector/embedded'
import { describe, expect, it } from 'vitest'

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
