import { isClusterError } from '@cluster/interface'
import { cidOf } from '@cluster/testkit'
import { blake3 } from '@noble/hashes/blake3.js'
import * as fc from 'fast-check'
import { base36 } from 'multiformats/bases/base36'
import { base58btc } from 'multiformats/bases/base58'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { describe, expect, it } from 'vitest'
import { DigestTable } from '../src/takedowns/digest-table.ts'
import { splitPath } from '../src/takedowns/paths.ts'
import { listsBlock, listsBlockBelow } from '../src/takedowns/rule-list.ts'
import { A, B, blocked, KEY, legacy, listOf, modern, PEERS, v0, v1 } from './denylists.ts'

it.each([
  'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn',
  'QmbFMke1KXqnYyBBWxB74N4c5SBnJMVAiMNRcGu6x1AwQH',
  'bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku',
  'bafyreigbtj4x7ip5legnfznufuopl4sg4knzc2cof6duas4b3q2fy6swua',
  'baguqeeraiqjw7i2vwntyuekgvulpp2det2kpwt6cd7tx5ayqybqpmhfk76fa',
  'bafyaabakaieac',
  'bafkqaaa',
  `${CID.createV1(0x55, Digest.create(0x1e, blake3(new Uint8Array())))}`,
])('no rule blocks the empty %s', async (text) => {
  const cid = CID.parse(text).toV1()
  const paths = [`/ipfs/${text}`, `/ipfs/${cid.toString(base36)}`]
  for (const rule of [
    ...paths,
    `/ipfs/${cid}/*`,
    legacy(`${cid}/`),
    modern(base58btc.baseEncode(cid.multihash.bytes)),
  ]) {
    const lists = [await listOf(`${rule}\n${A}`)]
    expect(blocked(lists, [...paths, A])).toEqual([A])
    expect(listsBlockBelow(lists, splitPath(`/ipfs/${text}`))).toBe(false)
  }
})

describe('a list', () => {
  const withBlake3 = `//${base58btc.baseEncode(Digest.create(0x1e, blake3(Buffer.from(`${v0}/x`))).bytes)}`
  it.each<[string, string[], string[], string[]]>([
    ['a CID in any form', [`/ipfs/${v0}`], [A, `/ipfs/${cidOf('a')}`, `${A}/x`], [B]],
    ['exactly one path', [`${A}/x/`], [`${A}/x`, `/ipfs/${v0}//x/`], [A, `${A}/xy`, `${A}/x/y`, `${B}/x`]],
    ['a prefix', [`${A}/x/*`], [`${A}/x`, `${A}/xy`, `${A}/x/y`], [A, `${A}/y`]],
    ['hidden files', [`${A}/.*`, `${A}/x/.*`], [`${A}/.git`, `${A}/x/.git`], [A, `${A}/x`, `${A}/x/y`]],
    ['encoded names', [`${A}/a%20%C3%BC%2A`, `${A}/é`], [`${A}/a ü*`, `${A}/é`], [`${A}/a üx`]],
    ['all but exceptions', [`${A}/x*`, `!${A}/x/ok`], [`${A}/x/no`, `${A}/x/ok/no`], [`${A}/x/ok`]],
    ['by its last rule', [`!${A}`, A, B, `!${B}`], [A], [B, `${B}/x`]],
    ['a path although its root is allowed', [`${A}/x`, `!${A}`], [`${A}/x`], [A]],
    [
      'a host',
      ['!/ipns/a.org/x', '/ipns/A.org.', '!/ipns/a.org/y'],
      ['/ipns/a.org/x'],
      ['/ipns/a.org/y', '/ipns/b.a.org'],
    ],
    ['an IPNS key', [`/ipns/${PEERS[0]}`], [`/ipns/${KEY.toString(base36)}/x`], [`/ipns/${PEERS[1]}`]],
    ['double-hashed CIDs', [modern(v0)], [A, `/ipfs/${cidOf('a')}/x`], [B]],
    ['double-hashed paths', [withBlake3, modern('/ipns/a.org')], [`${A}/x`, '/ipns/a.org/x'], [A, `${A}/x/y`]],
    ['legacy CIDs', [legacy(`${v1}/`)], [A, `/ipfs/${v0}`], [`/ipfs/${cidOf('a')}`]],
    [
      'legacy paths',
      [legacy(`${v1}/x`), legacy('a.org/'), legacy(`${KEY}/`)],
      [`${A}/x`, '/ipns/a.org', `/ipns/${PEERS[0]}`],
      [A],
    ],
    [
      'nothing that a later rule of another form allows',
      [modern(v0), `!${A}`, B, `!${legacy(`${cidOf('b')}/`)}`],
      [],
      [A, B],
    ],
  ])('blocks %s', async (_, lines, denied, allowed) => {
    expect(blocked([await listOf(lines.join('\n'))], [...denied, ...allowed])).toEqual(denied)
  })

  it('overrides the lists before it', async () => {
    const [deny, allow] = [await listOf(`${B}\n${B}\n${A}`), await listOf(`!${A}`)]
    expect([blocked([deny, allow], [A, B]), blocked([allow, deny], [A, B])]).toEqual([[B], [A, B]])
  })

  it('tells whether an archive would contain something that is blocked', async () => {
    const list = await listOf([`${A}/x/y`, `${A}/lifted/y`, `!${A}/lifted/y`, `${A}/p*`, `!${A}/p/ok`].join('\n'))
    const paths = [A, `${A}/x`, `${A}/p/ok`, `${A}/x/y`, `${A}/xy`, `${A}/lifted`, B]
    expect(paths.filter((path) => listsBlockBelow([list], splitPath(path)))).toEqual(paths.slice(0, 3))
  })
})

it.each([
  ['', 'is empty'],
  [`# a\n\n${v1}\n${A}`, 'line 3: "baf'],
  [`${A}\n/ipfs/nonsense`, 'line 2: invalid cid'],
  [`${A}\n---`, 'line 2: "---" is not a rule'],
  [`${A}/my file`, 'as %20'],
  [`${A}/100%`, 'as %25'],
  ['/a/path', 'line 1: "/a/path" does not start'],
  ['//abc', 'line 1: "abc" is neither'],
  [`//${base58btc.baseEncode(Digest.create(0x22, new Uint8Array(32)).bytes)}`, '0x22 with 32 bytes is not supported'],
  [`version: 2\n---\n${A}`, 'line 2: the header that ends here has version "2"'],
  ['name: [\n---', 'not valid YAML'],
  [`${v1}\n---`, 'has no fields'],
  [`version: 1\n${A}`, 'end with the line ---'],
  ['<!doctype html>\n<title>Not found</title>', 'line 1: "<!doctype html>" is not a rule'],
])('%j is refused', (text, why) => expect(listOf(text)).rejects.toThrow(why))

it('a line without an end is refused before it has been read', async () => {
  function* endless() {
    for (;;) yield Buffer.alloc(1 << 16, '#')
  }
  await expect(listOf(endless())).rejects.toThrow('line 1: it has more than')
})

describe('any list', () => {
  const rest = fc.array(fc.constantFrom('a', 'ab', 'ü b'), { maxLength: 3 }).map((names) => names.join('/'))
  const rule = fc.record({
    rest,
    isAllowed: fc.boolean(),
    form: fc.constantFrom('exact', 'prefix', 'modern', 'legacy'),
  })
  const layout = fc.record({
    header: fc.constantFrom(
      '',
      '---\n',
      'version: 1\nhints:\n  a: b\n---\n',
      '# a\n---\nname: "ü"\nx: |\n  /y\n--- \n',
    ),
    after: fc.constantFrom('', ' ', '\tkey:value a=b', ' # a comment', '\n\n# ü'),
    newline: fc.constantFrom('\n', '\r\n', '\r'),
    encoding: fc.constantFrom('utf8', 'utf8 with BOM', 'utf16le'),
    chunkBytes: fc.integer({ min: 1, max: 200 }),
  })

  it('decides as its rules say, however it is written and split', () =>
    fc.assert(
      fc.property(fc.array(rule, { minLength: 1 }), layout, rest, async (rules, how, wanted) => {
        const lines = rules.map(({ rest, isAllowed, form }) => {
          const exact = `${A}/${encodeURI(rest)}`
          const forms = {
            exact,
            prefix: `${exact}*`,
            modern: modern(rest ? `${v0}/${rest}` : v0),
            legacy: legacy(`${v1}/${rest}`),
          }
          return `${isAllowed ? '!' : ''}${forms[form]}${how.after}`
        })
        const text =
          (how.encoding === 'utf8' ? '' : '\ufeff') + (how.header + lines.join('\n')).replaceAll('\n', how.newline)
        const bytes = Buffer.from(text, how.encoding === 'utf16le' ? 'utf16le' : 'utf8')
        const chunks = Array.from({ length: Math.ceil(bytes.length / how.chunkBytes) }, (_, i) =>
          bytes.subarray(i * how.chunkBytes, (i + 1) * how.chunkBytes),
        )
        const last = (path: string) =>
          rules.findLastIndex(({ rest, form }) => (form === 'prefix' ? path.startsWith(rest) : path === rest))
        const denies = (index: number) => rules[index]?.isAllowed === false
        const expected = denies(last(wanted)) || (denies(last('')) && last('') > last(wanted))
        expect(listsBlock([await listOf(chunks)], splitPath(`${A}/${wanted}`))).toBe(expected)
      }),
    ))

  it('is read, or refused with the number of a line', () => {
    const words = [
      '\n',
      '\r',
      '---',
      '!',
      '/',
      '//',
      '*',
      '%',
      ' ',
      ': ',
      '[',
      '&a',
      '/ipns/',
      'version',
      A,
      v0,
      PEERS[0],
    ]
    const piece = fc.oneof(
      fc.constantFrom(...words).map((word) => Buffer.from(word)),
      fc.uint8Array({ maxLength: 3 }),
    )
    return fc.assert(
      fc.property(fc.array(piece), async (pieces) => {
        await listOf(pieces).catch((err: unknown) =>
          expect(isClusterError(err, 'BAD_REQUEST') ? err.data.why : err).toMatch(/line \d+: |is empty/),
        )
      }),
    )
  })
})

it('a digest table is a map', async () => {
  const digestOf = (n: number) => Buffer.from(n.toString(16).padStart(32, '0'), 'hex')
  const entry = fc.tuple(
    fc.nat(2_000),
    fc.integer().filter((value) => value !== 0),
  )
  await fc.assert(
    fc.property(fc.array(entry, { maxLength: 2_000, size: 'max' }), (entries) => {
      const [table, map] = [new DigestTable(), new Map(entries)]
      for (const [key, value] of entries) table.set(digestOf(key), value)
      for (let key = 0; key <= 2_000; key++) if (table.get(digestOf(key)) !== (map.get(key) ?? 0)) return false
      return true
    }),
    { numRuns: 20 },
  )
})
