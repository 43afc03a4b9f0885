import { ACCOUNT_NAME } from '@cluster/accounts'
import { ADMIN_ACCOUNT, isClusterError } from '@cluster/interface'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { accountLabel, addressFor, parseHost } from '../src/sites/addresses.ts'

it.each([
  ['WWW.Example.ORG.', 'www.example.org'],
  ['bücher.example', 'xn--bcher-kva.example'],
  ['xn--bcher-kva.example', 'xn--bcher-kva.example'],
  ['1.example', '1.example'],
  ['intranet', 'intranet'],
])('the host %s is %s', (text, host) => expect(parseHost(text)).toBe(host))

it.each([
  '',
  '.',
  'a..b',
  '-a.org',
  'a_b.org',
  '*.org',
  'a b.org',
  'ex%61mple.org',
  `${'a'.repeat(64)}.org`,
  'https://example.org',
  'example.org/',
  'example.org:80',
  'example.org／a',
  `${'a.'.repeat(127)}org`,
  '192.0.2.1',
  '１９２.0.2.1',
  '0x7f',
  '2130706433',
  '[::1]',
  'localhost',
  'blog.LOCALHOST.',
])('%j is not a host', (text) =>
  expect(() => parseHost(text)).toThrow(expect.objectContaining({ code: 'BAD_REQUEST' })),
)

it('a host is either refused, or is what a browser sends for it', async () => {
  const part = fc.oneof(fc.string({ unit: 'grapheme', maxLength: 3 }), fc.constantFrom('a', 'B', '.', '-', '7', 'ß'))
  await fc.assert(
    fc.property(fc.array(part), (parts) => {
      let host: string
      try {
        host = parseHost(parts.join(''))
      } catch (err) {
        expect(isClusterError(err, 'BAD_REQUEST')).toBe(true)
        return
      }
      expect([parseHost(host), new URL(`http://${host}`).hostname]).toEqual([host, host])
    }),
  )
})

it.each([
  [ADMIN_ACCOUNT, { name: 'Blog' }, 'blog'],
  [ADMIN_ACCOUNT, { name: '2026' }, '2026'],
  ['alice', { name: 'my blog', label: 'café' }, 'xn--caf-dma.alice'],
  ['Bob@example.org', { name: 'blog' }, expect.stringMatching(/^blog\.bob-example-org--[0-9a-f]{16}$/)],
])('%s publishes %j under a subdomain', (account, wanted, subdomain) =>
  expect(addressFor(account, wanted)).toEqual({ subdomain }),
)

it.each([
  [{ name: 'my blog' }, 'give the site a label'],
  [{ name: 'blog.alice' }, 'give the site a label'],
  [{ name: 'a', label: 'blog。alice' }, 'is invalid'],
  [{ name: 'IPFS' }, 'reserved'],
  [{ name: 'a', label: 'ipns' }, 'reserved'],
  [{ name: 'a', label: 'b', host: 'example.org' }, 'either'],
])('%j has no address', (wanted, text) => expect(() => addressFor(ADMIN_ACCOUNT, wanted)).toThrow(text))

it('every account has a valid label, which no other account can get by its name', async () => {
  const names = fc.oneof(fc.stringMatching(ACCOUNT_NAME), fc.constantFrom('ipfs', 'ipns', 'XN', 'xn--a', 'Alice'))
  await fc.assert(
    fc.property(names, (name) => {
      const label = accountLabel(name)
      expect(parseHost(`${label}.example`)).toBe(`${label}.example`)
      expect(label).not.toMatch(/^ip[fn]s$|\./)
      for (const other of [label, name.toLowerCase(), name.toUpperCase()])
        if (other !== name) expect(accountLabel(other)).not.toBe(label)
    }),
  )
})
