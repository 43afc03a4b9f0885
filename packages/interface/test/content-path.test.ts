import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { cidIn, contentPath, takedownPathInUrl } from '../src/content-path.ts'

const V0 = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const V1 = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const KEY = 'k2k4r8jl0yz8qjgqbmc2cdu5hkqek5rj6flgnlkyywynci20j0iuyfuj'
const PEER = '12D3KooWPwrYNj7VficHw5qYidepMGA85756kYgMdNmRM9A1ZHjN'
const SPACES = [' ', '\t', '\r\n', '\u00a0', '\ufeff', '\u200b']

describe('pasted input', () => {
  it.each([
    [V0, `/ipfs/${V0}`],
    [` ${V1}\r\n`, `/ipfs/${V1}`],
    [`${V0}/a b/c`, `/ipfs/${V0}/a b/c`],
    [`/ipfs/${V1}/`, `/ipfs/${V1}/`],
    ['/ipns/example.com/a', '/ipns/example.com/a'],
    [`ipfs://${V1}/a`, `/ipfs/${V1}/a`],
    ['ipns://example.com', '/ipns/example.com'],
    [`https://ipfs.io/ipfs/${V0}/a?download=true#top`, `/ipfs/${V0}/a`],
    [`http://127.0.0.1:8080/ipfs/${V0}`, `/ipfs/${V0}`],
    [`https://${V1}.ipfs.dweb.link/a`, `/ipfs/${V1}/a`],
    [`http://${V1}.ipfs.localhost:8080/`, `/ipfs/${V1}/`],
    [`dweb:/ipfs/${V1}/a`, `/ipfs/${V1}/a`],
    [`ipfs/${V0}`, `/ipfs/${V0}`],
    [`ipfs:/ipfs/${V0}`, `/ipfs/${V0}`],
    [`ipfs://ipfs/${V0}/a`, `/ipfs/${V0}/a`],
    [`ipfs://${V0}/../${V1}`, `/ipfs/${V0}/${V1}`],
    [`/ipfs/${V0}/100%25?#`, `/ipfs/${V0}/100%25?#`],
    [`${V0}/a%20b`, `/ipfs/${V0}/a%20b`],
    [`https://ipfs.io/ipfs/${V0}/my%20file.txt`, `/ipfs/${V0}/my file.txt`],
    [`https://ipfs.io/ipfs/${V0}/100%/caf%E9/50%%20off`, `/ipfs/${V0}/100%/caf%E9/50% off`],
    [`https://ipfs.io/ipfs/${V0}//a%2Fb/%2e%2e/./c`, `/ipfs/${V0}/a/c`],
    [`https://gateway.ipfs.io/ipfs/${V0}/a`, `/ipfs/${V0}/a`],
    [`https://ipfs.example.org/ipfs/${V0}`, `/ipfs/${V0}`],
    [`https://${V1}.ipfs.ipfs.example.org/ipfs/${V0}`, `/ipfs/${V1}/ipfs/${V0}`],
    [`https://user:secret@${V1.toUpperCase()}.IPFS.dweb.link`, `/ipfs/${V1}`],
    [`http://${V0}.ipfs.localhost`, `/ipfs/${V0}`],
    ['https://bafkqaaa.ipfs.dweb.link', '/ipfs/bafkqaaa'],
    [`https://${V1.slice(0, 40)}.ipfs.dweb.link`, `/ipfs/${V1.slice(0, 40)}`],
    [`https://${KEY}.ipns.dweb.link/a`, `/ipns/${KEY}/a`],
    [`http://${PEER}.ipns.localhost`, `/ipns/${PEER}`],
    ['https://my--docs-example-org.ipns.dweb.link/a', '/ipns/my-docs.example.org/a'],
    ['https://dweb.link/ipns/my--docs-example-org/a-b', '/ipns/my-docs.example.org/a-b'],
    ['http://docs.ipfs.tech.ipns.localhost:8080/a', '/ipns/docs.ipfs.tech/a'],
    ['http://blog.ipfs.example.org/leak.txt', undefined],
    ['http://bestpracticesforeveryone.ipfs.example.org', undefined],
    ['http://blog.ipns.example.org', undefined],
    ['https://example.com/ipfs/guide.html', undefined],
    ['https://example.com/index.html', undefined],
    ['https://example.com/ipfs/', undefined],
  ])('%j is the path %s', (text, path) => {
    expect(contentPath(text)).toBe(path)
  })

  it('is a CID if it has no subpath', async () => {
    const before = fc.constantFrom('', '/ipfs/', 'ipfs://', 'https://ipfs.io/ipfs/')
    const space = fc.string({ unit: fc.constantFrom(...SPACES), maxLength: 3 })
    const marks = fc.constantFrom(
      ['', ''],
      ['"', '"'],
      ["'", "'"],
      ['`', '`'],
      ['<', '>'],
      ['“', '”'],
      ['„', '“'],
      ['(', ')'],
    )
    await fc.assert(
      fc.property(
        fc.constantFrom(V0, V1),
        before,
        space,
        space,
        marks,
        fc.constantFrom('', '/'),
        (cid, start, a, b, [open, close], end) => {
          expect(cidIn(`${a}${open}${start}${cid}${end}${close}${b}`)).toBe(cid)
        },
      ),
    )
    for (const text of ['', 'notacid/a', `/ipfs/${V0}/a`, '/ipns/example.com', 'https://example.com/'])
      expect(cidIn(text)).toBe(text)
  })
})

describe('a URL', () => {
  const piece = fc.oneof(fc.constantFrom(...'%?#*.\\', '%25', '%2F', '%2e', ...SPACES), fc.string({ unit: 'binary' }))
  const name = fc
    .array(piece, { minLength: 1, maxLength: 4 })
    .map((pieces) => pieces.join(''))
    .filter((text) => !/^\.{0,2}$|\//.test(text))
  const names = fc.array(name, { minLength: 1, maxLength: 3 })
  const end = fc.constantFrom('', '/', '?filename=a%20b', '#/ipfs/x')
  const encoded = (path: readonly string[]) => path.map(encodeURIComponent).join('/')
  const withoutSlash = (path: string | undefined) => path?.replace(/\/$/, '')

  it('gives the same names in every form, even if its path is read again', async () => {
    const start = fc.constantFrom(
      `ipfs://${V1}`,
      `dweb:/ipfs/${V1}`,
      `https://gateway.ipfs.example.org/ipfs/${V1}`,
      `http://${V1}.ipfs.localhost:8080`,
    )
    await fc.assert(
      fc.property(start, names, end, (root, path, suffix) => {
        const once = contentPath(`${root}/${encoded(path)}${suffix}`)
        expect(withoutSlash(once)).toBe(`/ipfs/${V1}/${path.join('/')}`)
        expect(contentPath(once ?? '')).toBe(once)
      }),
    )
  })

  it('gives the domain that a gateway has inlined', async () => {
    await fc.assert(
      fc.property(fc.domain(), fc.domain(), (domain, gateway) => {
        const label = domain.replaceAll('-', '--').replaceAll('.', '-')
        expect(contentPath(`https://${label}.ipns.${gateway}`)).toBe(`/ipns/${domain}`)
      }),
    )
  })

  it('of a site is a takedown of its host, whatever the domain is called', async () => {
    const host = fc.constantFrom('blog.ipfs.example.org', 'blog.ipns.example.org', 'ipfs.example.org', 'my-host')
    await fc.assert(
      fc.property(host, names, end, (site, path, suffix) => {
        const url = `https://${site.toUpperCase()}:8443/${encoded(path)}${suffix}`
        expect(withoutSlash(takedownPathInUrl(url))).toBe(`/ipns/${site}/${path.join('/')}`)
      }),
    )
  })

  it.each([
    ['https://bücher.example/ipfs/guide.html', '/ipns/xn--bcher-kva.example/ipfs/guide.html'],
    ['https://example.org/%2A/%2a?a', '/ipns/example.org/*/%2A'],
    [`ipfs://${V0}/%2A`, `/ipfs/${V0}/%2A`],
    ['ftp://example.org/a', undefined],
    ['https:///a', undefined],
    [`/ipfs/${V0}`, undefined],
  ])('%s is the takedown %s', (url, path) => {
    expect(takedownPathInUrl(url)).toBe(path)
  })

  it('that is malformed gives a path or nothing', async () => {
    const part = fc.oneof(fc.constantFrom('https://', 'ipfs://', '.ipfs.', '.ipns.', '/ipns/', '@', '/', V1), piece)
    await fc.assert(
      fc.property(fc.array(part), (parts) => {
        for (const read of [contentPath, takedownPathInUrl]) expect(read(parts.join('')) ?? '/').toMatch(/^\//)
      }),
    )
  })
})
