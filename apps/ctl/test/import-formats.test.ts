import { type Pin, PinType, pinOf } from '@cluster/interface'
import { cidFromBytes } from '@cluster/runtime/forms'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { pinText } from '../src/format/text.ts'
import { pinsIn, textOf } from '../src/import/file-pins.ts'
import { jsonPins } from '../src/import/json-pins.ts'
import { Layout, SAMPLE } from '../src/import/layout.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const C = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const cidOf = (n: number): string => cidFromBytes(Buffer.from([1, 0x55, 18, 32, ...Buffer.alloc(30), n >> 8, n & 255]))

async function read(input: string | Buffer) {
  const warnings: string[] = []
  const layout = new Layout((warning) => warnings.push(warning))
  async function* chunks() {
    // An odd size splits characters and line ends.
    const bytes = Buffer.from(input)
    for (let at = 0; at < bytes.length; at += 7) yield bytes.subarray(at, at + 7)
  }
  const found = await Array.fromAsync(pinsIn(textOf(chunks()), layout))
  const pins = found.flatMap((next) => ('value' in next ? [next.value] : []))
  return { pins, failures: found.flatMap((next) => ('why' in next ? [next] : [])), warnings, layout }
}

type Row = { cid: string; name: string }
const quoted = (cell: string) => `"${cell.replaceAll('"', '""')}"`
const ENCODINGS: readonly ((text: string) => Buffer)[] = [
  (text) => Buffer.from(text),
  (text) => Buffer.from(`\ufeff${text}`),
  (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  (text) => Buffer.from(`\ufeff${text}`, 'utf16le').swap16(),
]
const saved = fc.tuple(fc.constantFrom(...ENCODINGS), fc.constantFrom('\n', '\r\n', '\r'), fc.nat(2)).map(
  ([encode, end, last]) =>
    (lines: readonly string[]) =>
      encode(lines.join(end) + end.repeat(last)),
)
const rowsNamed = (name: fc.Arbitrary<string>) =>
  fc.array(name, { minLength: 1, maxLength: 4 }).map((names) => names.map((text, n) => ({ cid: cidOf(n), name: text })))
const names = fc.string({ unit: fc.constantFrom(...'ab1é鳥🐦 ,;|"\'#[{') }).map((name) => name.trim())

it('reads or refuses each key of the lines of a bulk request', async () => {
  const lines = [
    { type: 'pin', cid: A, meta: { k: 'v' } },
    { type: 'unpin', cid: B },
    { type: 'pin', cid: C, owner: 'design' },
    { type: 'end', changes: 3 },
  ]
  expect(await read(lines.map((line) => `${JSON.stringify(line)}\n`).join(''))).toMatchObject({
    pins: [{ cid: A, metadata: { k: 'v' } }],
    failures: [
      { cid: B, why: expect.stringContaining('an unpin cannot be imported') },
      { cid: C, why: expect.stringContaining('owner') },
    ],
  })
})

it('fails for a bulk request that lacks lines, or that unpins a path', async () => {
  const failures = async (...lines: object[]) =>
    (await read(lines.map((line) => JSON.stringify(line)).join('\n'))).failures
  expect(await failures({ type: 'pin', cid: A }, { type: 'end', changes: 6 })).toMatchObject([
    { why: 'the end line counts 6 changes, but 1 precede it' },
  ])
  expect(await failures({ type: 'unpin', path: `/ipfs/${A}` })).toMatchObject([
    { why: expect.stringContaining('an unpin cannot be imported') },
  ])
})

describe('however it is saved', () => {
  it('a table keeps its CIDs, names and metadata', async () => {
    const style = fc.record({ mark: fc.constantFrom(',', ';', '\t'), quotesAll: fc.boolean(), flips: fc.boolean() })
    await fc.assert(
      fc.property(rowsNamed(names), style, saved, async (rows, { mark, quotesAll, flips }, save) => {
        const cell = (text: string) => (quotesAll || text.includes(mark) || text.includes('"') ? quoted(text) : text)
        const table = [['Name', 'metadata.cost-Centre', 'CID'], ...rows.map(({ cid, name }) => [name, `x${name}`, cid])]
        const lines = table.map((row) => (flips ? row.toReversed() : row).map(cell).join(mark))
        expect(await read(save(lines))).toMatchObject({
          pins: rows.map((row) => ({ ...row, metadata: { 'cost-Centre': `x${row.name}` } })),
          failures: [],
          warnings: [],
        })
      }),
    )
  })

  const each = (line: (row: Row) => string) => (rows: readonly Row[]) => rows.map(line)
  it.each<[string, (rows: readonly Row[]) => readonly string[]]>([
    ['ipfs pin ls', each(({ cid, name }) => `${cid} recursive ${name}`)],
    ['ipfs pin ls', each(({ cid, name }) => quoted(`${cid} direct ${name}`))],
    ['ipfs add', each(({ cid, name }) => `added ${cid} ${name}`)],
    ['ipfs pin remote ls', each(({ cid, name }) => `${cid}\tpinned\t${name}`)],
    ['ipfs-cluster-ctl pin ls', each(({ cid, name }) => pinText({ ...pinOf(cid), name }))],
    ['list separated by commas', each(({ cid, name }) => `${cid},${quoted(name)}`)],
    ['list separated by commas', each(({ cid, name }) => `${cid},${/[",]/.test(name) ? quoted(name) : name}`)],
    ['list separated by semicolons', each(({ cid, name }) => `${quoted(name)};${cid}`)],
    ['JSON', each((row) => JSON.stringify(row))],
    ['JSON', (rows) => JSON.stringify({ data: { files: rows } }, undefined, 2).split('\n')],
  ])('%s keeps its CIDs and names', async (format, write) => {
    await fc.assert(
      fc.property(rowsNamed(names.filter((name) => !name.startsWith('#'))), saved, async (rows, save) => {
        const found = await read(save(write(rows)))
        expect(found).toMatchObject({ pins: rows, failures: [], warnings: [] })
        expect(found.layout.format).toBe(format)
      }),
    )
  })

  it('every CID in arbitrary text is pinned or reported', async () => {
    const piece = fc.constantFrom(...' ,;\t|#"\n\n', 'CID', 'CID', 'CID', 'x', 'added ', ' recursive', '/ipfs/', '/a')
    const titles = fc.constantFrom('', 'cid,size\n', 'a;b\n')
    await fc.assert(
      fc.property(titles, fc.array(piece, { maxLength: 25, size: 'max' }), saved, async (head, pieces, save) => {
        const text = pieces.map((part, n) => (part === 'CID' ? cidOf(n) : part)).join('')
        const cids = pieces.flatMap((part, n) => (part === 'CID' ? cidOf(n) : []))
        const result = await read(save((head + text).split('\n'))).catch((err: unknown) => {
          // Broken quotes fail the whole import.
          expect(err).toMatchObject({ code: expect.stringMatching(/QUOTE/) })
        })
        if (result === undefined) return
        const accounted = [...result.pins, ...result.failures].map(({ cid }) => cid).join() + result.warnings.join()
        // A CID that is joined to other letters is not a CID.
        for (const cid of cids) if (new RegExp(`\\b${cid}\\b`).test(text)) expect(accounted).toContain(cid)
      }),
      { numRuns: 200 },
    )
  })
})

const json = (value: unknown) => JSON.stringify(value)
it.each<[string, string, readonly Partial<Pin>[]]>([
  ['CIDs in one line', `${A},${B},${C}\n`, [{ cid: A, name: '' }, { cid: B }, { cid: C }]],
  ['two columns of CIDs', `image,data\n${A},ipfs://${B}\n`, [{ cid: A }, { cid: B }]],
  [
    'a name with spaces',
    `${A} minutes,  of May\n${B} failed tests\n`,
    [{ name: 'minutes,  of May' }, { name: 'failed tests' }],
  ],
  ['a name that starts with #', `#1 Heron,${A}\n# note\n`, [{ cid: A, name: '#1 Heron' }]],
  ['a name that starts with [', `[draft] map,${A}\n`, [{ cid: A, name: '[draft] map' }]],
  ['a name with other delimiters', `${A},a;b|c\n`, [{ cid: A, name: 'a;b|c' }]],
  ['a path gateway below an ipfs domain', `https://gateway.ipfs.io/ipfs/${A}\n`, [{ cid: A }]],
  ['a short CID', `bafkqaaa\n${A}\n`, [{ cid: 'bafkqaaa' }, { cid: A }]],
  ['aligned columns', `cid  name  mode\n${A}  a b  direct\n`, [{ cid: A, name: 'a b', mode: 'direct' }]],
  ['a saved mark of the cluster', `${A} recursive ipfs-cluster\n`, [{ name: '' }]],
  ['an array of CIDs', `[\n"${A}",\n"ipfs://${B}"\n]`, [{ cid: A }, { cid: B }]],
  ['the JSON of Kubo', json({ Keys: { [A]: { Type: 'direct', Name: 'a' } } }), [{ cid: A, mode: 'direct', name: 'a' }]],
  ['the JSON of `ipfs add`', json({ Name: 'a', Hash: A, Size: '1' }), [{ cid: A, name: 'a' }]],
  ['links', json({ root: { '/': A } }), [{ cid: A }]],
  [
    'the JSON of Pinata',
    json({ count: 1, rows: [{ ipfs_pin_hash: A, metadata: { name: 'a', keyvalues: { n: 1 } } }] }),
    [{ cid: A, name: 'a', metadata: { n: '1' } }],
  ],
  [
    'the JSON of a pinning service',
    json({ count: 1, results: [{ pin: { cid: A, name: 'a', meta: { k: 'v' } }, delegates: [`/p2p/${B}`] }] }),
    [{ cid: A, name: 'a', metadata: { k: 'v' } }],
  ],
  ['a file type', json({ cid: A, type: 'image/png', timestamp: 1 }), [{ cid: A, type: PinType.data }]],
  ['an export with another key', json({ cid: A, type: 'shard-pin', max_depth: 1, x: 1 }), [{ type: PinType.shard }]],
  [
    'names that start like a mode',
    `${A} direct flights\n${B} indirect costs\n${C} x`,
    [{ name: 'direct flights', mode: 'recursive' }, { name: 'indirect costs' }, {}],
  ],
  ['the table of PowerShell', `\ncid  name\n---  ----\n${A} a\n`, [{ cid: A, name: 'a' }]],
  ['a Markdown table', `| cid | name |\n|:--|---|\n| ${A} | a |\n`, [{ cid: A, name: 'a' }]],
  ['a factor with a decimal point', `cid,replication_factor_max\n${A},2.0\n`, [{ replicationFactorMax: 2 }]],
  ['bullets', `- ${A}\n* ${B} b\n`, [{ name: '' }, { name: 'b' }]],
  ['no-break spaces', `${A}\u00a0direct\u00a0a\n`, [{ mode: 'direct', name: 'a' }]],
  ['a first row without a CID', `Name,Hash\nfoo,\nbar,${A}\n`, [{ cid: A, name: 'bar' }]],
  [
    'the JSON of web3.storage',
    json([
      { cid: A, deals: [{ dataCid: B }] },
      { root: { '/': B }, shards: [{ '/': C }] },
    ]),
    [{ cid: A }, { cid: B }],
  ],
  [
    'an empty last page',
    json({ data: { files: [{ cid: A }], next_page_token: 'x' } }) +
      json({ data: { files: [], next_page_token: null } }),
    [{ cid: A }],
  ],
])('reads %s', async (_, text, pins) => {
  expect(await read(text)).toMatchObject({ pins, failures: [] })
})

it('reads the options in the text of `pin ls`, and warns of missing metadata', async () => {
  const options = { name: 'a | b', mode: 'direct', maxDepth: 0, expireAt: 4n * 10n ** 18n, allocations: [B] } as const
  const pins = [
    { cid: A, ...options, replicationFactorMin: 1, replicationFactorMax: 2 },
    { cid: B, replicationFactorMin: -1, replicationFactorMax: -1, expireAt: undefined },
    { cid: C, type: PinType.meta },
  ]
  const text = pins.map((pin) => pinText({ ...pinOf(pin.cid), ...pin, metadata: { a: '1' } })).join('\n')
  expect(await read(text)).toMatchObject({ pins, failures: [], warnings: [expect.stringContaining('--enc=json')] })
})

it('reads a listing that is larger than the sample', async () => {
  const rows = Array.from({ length: 1_500 }, (_, n) => ({ cid: cidOf(n) }))
  expect(await read(json({ rows }))).toMatchObject({ pins: rows, failures: [] })
})

it.each([
  ['a mistyped CID in the first line', `${A.slice(0, 40)}\n${B}\n`, 'too short'],
  ['a mistyped CID beside another', `${B},${A.slice(0, 40)}\n`, 'too short'],
  ['a bad first row', `cid,name\nunknown,a\n${B},b\n`, 'invalid cid'],
  ['a bad first row of one column', `cid\nunknown\n${B}\n`, 'invalid cid'],
  ['a path', `/ipfs/${A}/1.png\n${B}\n`, 'a path cannot be imported'],
  ['the URL of a DNSLink in the first line', `https://docs-example-org.ipns.dweb.link/\n${B}\n`, 'a path cannot be'],
  ['rows that a quote absorbs', `cid,name\n${B},"a\n${A},b"\n`, 'check the quotes'],
  ['a CID in another key', json({ cid: B, parts: [A] }), 'it is in "parts"'],
  ['one page of several', json({ count: 2, rows: [{ cid: B }] }), 'reports 2 pins, but lists only 1'],
  ['a page that was saved twice', json({ count: 2, rows: [{ cid: B }] }).repeat(2), 'lists only 1'],
  ['a total beside the page', json({ data: [{ cid: B }], meta: { total_count: 2 } }), 'lists only 1'],
  ['an array that is cut off', `[\n{"cid":"${B}"},\n`, 'array is not terminated'],
  ['a CID that is a key', json({ [A]: B }), 'it is a key'],
  ['concatenated files', `${B} one${A} two\n`, 'part of a text'],
  ['a first line that has lost its start', `${A.slice(1)}\n${B}\n`, 'invalid cid'],
  ['a first line in capitals', `A ${A.toUpperCase()}\n${B}\n`, 'case-sensitive'],
  ['a second CID in a URL', `https://ipfs.io/ipfs/${A}?next=${C}\n${B}\n`, 'several CIDs'],
])('reports %s', async (_, text, why) => {
  const { pins, failures } = await read(text)
  expect([...new Set(pins.map(({ cid }) => cid))]).toEqual([B])
  expect(failures).toMatchObject([{ why: expect.stringContaining(why) }])
})

it.each([
  ['colours', `\x1b[32m${A}\x1b[0m\n${B}\n`, 'the colours or the progress bar'],
  ['a progress bar', ` 5 B / 5 B [====] 100.00%\x1b[2K\radded ${A} a\n`, 'the colours or the progress bar'],
  ['a progress bar without escapes', `\r 12 B / ? ${A}\n`, 'the colours or the progress bar'],
  ['a comment before JSON', `// café\n${json({ cid: A })}\n`, 'text before the JSON: remove "// café"'],
  ['a title before indented JSON', `[pins]\r\n{\r\n "cid": "${A}"\r\n}\r\n`, 'text before the JSON'],
])('refuses %s', async (_, text, why) => {
  await expect(read(text)).rejects.toThrow(why)
})

it('refuses a list to which PowerShell has appended UTF-16', async () => {
  const appended = Buffer.concat([Buffer.from(`${A} a`), Buffer.from(B, 'utf16le')])
  await expect(read(appended)).rejects.toThrow('UTF-16 was appended')
})

describe('JSON above the size limit', () => {
  async function* padded(start: string, end: string): AsyncGenerator<Uint8Array, undefined> {
    yield Buffer.from(start)
    yield Buffer.alloc(2 ** 20, ' ')
    yield Buffer.from(end)
  }
  const pins = (start: string, end: string) =>
    jsonPins(padded(start, end), start.slice(0, SAMPLE), new Layout(() => {}), 1)

  it('is refused if it is one document', async () => {
    await expect(pins(`["${A}",`, `"${B}"]`).next()).rejects.toThrow('larger than 1 MiB')
  })

  it('is streamed if it is a sequence, even if its first object is large', async () => {
    const found = await Array.fromAsync(pins(json({ cid: A, name: 'x '.repeat(50_000) }), json({ cid: B })))
    expect(found).toMatchObject([{ value: { cid: A } }, { value: { cid: B } }])
  })
})

it('skips lines around the titles, and names the columns that it reads and ignores', async () => {
  const { layout, ...found } = await read(`sep=;\nExported pins\n\nCID;Name;Size\n;;MB\n${A};a;1\n;;\n${B};b;2\n`)
  expect(found).toMatchObject({ pins: [{ name: 'a' }, { name: 'b' }], warnings: ['ignoring unknown columns: Size'] })
  expect([layout.format, ...layout.columns]).toEqual(['table separated by semicolons', 'CID', 'Name'])
})
