import { describe, expect, it } from 'vitest'
import { exceededText, limitText, quotaChangeOf } from '../src/page/accounts/quota.ts'
import { serviceUrlOf } from '../src/page/accounts/service-url.ts'
import { tokenList } from '../src/page/accounts/token-list.ts'

describe('the quota form', () => {
  const shown = { pins: 10, bytes: 1_073_741_824, rate: 5 }
  const changeAfter = (edits: Record<string, string>) =>
    quotaChangeOf(shown, (name) => edits[name] ?? limitText(shown, name))

  it('changes only the edited limits, and removes an emptied one', () => {
    expect(changeAfter({})).toEqual({})
    expect(changeAfter({ pins: '0', rate: '' })).toEqual({ pins: 0, rate: null })
  })

  it('never shows a rounded size', () => {
    expect([1_500_000, 1_073_741_824].map((bytes) => limitText({ bytes }, 'bytes'))).toEqual(['1.5 MB', '1073741824 B'])
  })

  it.each([
    ['1.1 kB', 1_100],
    ['2gib', 2 ** 31],
    ['12 B', 12],
    ['0', 0],
  ])('reads the size %s', (text, bytes) => expect(changeAfter({ bytes: text })).toEqual({ bytes }))

  it.each([
    ['bytes', '1,5 GB'],
    ['bytes', '99999 PB'],
    ['bytes', '10'],
    ['rate', '0.5'],
    ['replication', '0'],
    ['pins', '-1'],
    ['pins', '1.5'],
  ])('rejects %s = %s', (name, text) => expect(() => changeAfter({ [name]: text })).toThrow(`"${text}" is not valid`))
})

it('lists a bounded number of tokens, among which upload tokens hide no others', () => {
  const old = { id: 'old', account: 'alice', label: '', scopes: [], createdAt: 0, lastUsedAt: 1 }
  const uploads = Array.from({ length: 300 }, (_, n) => ({
    ...old,
    id: `upload ${n}`,
    createdAt: n,
    maxBytes: 1,
    lastUsedAt: n < 100 ? n : undefined,
  }))
  const { listed, ...omitted } = tokenList([...uploads, old, { ...old, id: 'expired', expiresAt: 500 }], 500)
  expect([0, 1, 100, 101].map((row) => listed[row]?.id)).toEqual(['old', 'upload 299', 'expired', 'upload 99'])
  expect([listed.length, omitted]).toEqual([105, { moreActive: 101, moreInactive: 96 }])
})

it('names the limit that is in the way', () => {
  const usage = { pins: 2, bytes: 700, queued: 0, pinning: 0, pinned: 2, failed: 0 }
  expect(exceededText({ quota: { pins: 2 }, usage }, 1)).toContain('quota of 2 pins')
  expect(exceededText({ quota: { bytes: 1_000 }, usage }, 301)).toContain('300 B of 1 kB are free')
  expect(exceededText({ quota: { pins: 3, bytes: 1_000 }, usage }, 300)).toBeUndefined()
})

it.each([
  ['/ip4/0.0.0.0/tcp/9097', 'cert.pem', 'https://peer.example:9097'],
  [['/unix/run/pins.sock', '/ip6/::1/tcp/80'], '', 'http://[::1]:80'],
  ['/unix/run/pins.sock', '', undefined],
])('derives the URL of the pinning service from %s', (address, certificate, url) => {
  const settings = Object.entries({ http_listen_multiaddress: address, ssl_cert_file: certificate }).map(
    ([key, value]) => ({ key: `api.pinsvcapi.${key}`, value: JSON.stringify(value) }),
  )
  expect(serviceUrlOf(settings, 'peer.example')).toBe(url)
})
