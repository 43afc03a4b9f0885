import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  type BulkLine,
  type ClusterApi,
  ClusterError,
  PinType,
  pinOf,
  type RestoredPin,
  withRequesters,
} from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { withTrailer } from '@cluster/runtime/backup'
import { cidFromBytes } from '@cluster/runtime/forms'
import { describe, expect, it, onTestFinished } from 'vitest'
import { escapeStrings } from '../src/format/escape.ts'
import { pinText } from '../src/format/text.ts'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'
import { fakeTerminal } from './terminal.ts'

const cidOf = (n: number): string => cidFromBytes(Buffer.from([1, 0x55, 0x12, 32, ...Buffer.alloc(31), n]))
const CIDS = Array.from({ length: 50 }, (_, n) => cidOf(n))
const [A = '', B = '', C = ''] = CIDS
const ONE = { replicationFactorMin: 1, replicationFactorMax: 1 }
const lines = (values: readonly object[]) => values.map((value) => `${JSON.stringify(value)}\n`).join('')
const listOf = (cids: readonly string[]) => lines(cids.map((cid) => ({ cid })))

/**
 * Starts a fake cluster that has these CIDs pinned. It lacks the `bulk` and `operations` methods, like an older
 * release.
 */
async function startTarget(cids: readonly string[]) {
  const { api, host } = await startCluster()
  for (const cid of cids) api.pinset.set(cid, { ...pinOf(cid), ...ONE })
  const mirror = (...words: string[]) => runProgram(['-l', host, 'pin', 'import', '--mirror', ...words])
  return { api, mirror, pinned: () => [...api.pinset.keys()] }
}

async function startSource(answer: (url: URL) => readonly [status: number, body: string]): Promise<string> {
  const server = createServer((request, response) => {
    const [status, body] = answer(new URL(request.url ?? '', 'http://source'))
    response.writeHead(status, { trailer: 'X-Stream-Error' }).write(body)
    response.addTrailers({ 'X-Stream-Error': '' })
    response.end()
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

function fileWith(text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'ctl-mirror-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'pins'), text)
  return join(folder, 'pins')
}

const NOT_FOUND = [404, '{"code":404,"message":"pin is not part of the pinset"}'] as const
const goPeer = (listed: readonly string[], ask: (cid: string) => readonly [number, string]) =>
  startSource(({ pathname }) => {
    if (pathname === '/peers') return [200, '']
    return pathname === '/allocations' ? [200, listOf(listed)] : ask(pathname.split('/')[2] ?? '')
  })

const kubo = (listed: readonly string[], held: readonly string[]) =>
  startSource(({ pathname, searchParams }) => {
    const [cid, isRecursive] = [searchParams.get('arg'), searchParams.get('type') === 'recursive']
    if (pathname.endsWith('/id')) return [200, '{"ID":"QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc"}']
    if (cid === null) return [200, isRecursive ? lines(listed.map((Cid) => ({ Cid }))) : '']
    return isRecursive && held.includes(cid) ? [200, '{"Keys":{}}'] : [500, `{"Message":"path '${cid}' is not pinned"}`]
  })

/**
 * A fake pinning service with whole-second timestamps. When paginating, it omits pins that were created in the same
 * second as the last pin of the previous page.
 */
const service = (held: readonly string[], page: number) =>
  startSource(({ searchParams }) => {
    const found = held
      .filter((cid) => !searchParams.has('before') && (searchParams.get('cid') ?? cid) === cid)
      .map((cid) => ({ requestid: cid, created: '2024-01-01T00:00:00Z', pin: { cid } }))
    return [200, JSON.stringify({ count: found.length, results: found.slice(0, page) })]
  })

describe('--mirror removes nothing', () => {
  const some = CIDS.slice(0, 42)
  it.each([
    [
      'Go ends a truncated listing without an error',
      'cluster',
      () => goPeer(some, () => [200, '{}']),
      'omitted it from its listing of 42 pins',
    ],
    ['Go stops during its listing', 'cluster', () => goPeer(some, () => [502, '']), 'HTTP status 502'],
    ['a proxy responds instead of Go', 'cluster', () => goPeer(some, () => [404, 'no route']), 'HTTP status 404'],
    ['the source denies every pin', 'cluster', () => goPeer(some, () => NOT_FOUND), 'but reports it as not pinned'],
    [
      'Kubo ends a truncated listing without an error',
      'kubo',
      () => kubo(some, CIDS),
      'omitted it from its listing of 42 pins',
    ],
    [
      'a service lists fewer pins than it reports',
      'service',
      () => service(CIDS, 42),
      'reports 50 pins, but listed only 42',
    ],
  ])('if %s', async (_, from, start, why) => {
    const { mirror, pinned } = await startTarget(CIDS)
    const { code, stderr } = await mirror(`--from=${from}`, await start())
    expect({ code, pinned: pinned() }).toEqual({ code: 1, pinned: CIDS })
    expect(stderr).toContain(why)
  })

  it.each([
    ['within a CID', `${A}\n${B.slice(0, 30)}`],
    ['within a name', `${A},first\n${B},sec`],
    ['after a CID, below titles', `cid,name\n${B}`],
    ['after a quoted CID', `"cid","name"\n"${B}"`],
    ['after a CID and a tab', `cid\tname\n${B}\t`],
    ['after a CID, below a longer row', `${A},first\n${B}`],
    ['after a CID in the middle of a row', `name,cid,mode\nfirst,${A},direct\nsecond,${B}`],
    ['after a CID in a table separated by spaces', `cid name\n${B}`],
    ['after a CID of `pin ls`', `${pinText({ ...pinOf(A), ...ONE, name: 'first' })}\n${B}`],
    ['after a CID of `ipfs add`', `added ${A} first\nadded ${B}`],
  ])('and changes nothing if the last line is truncated %s', async (_, text) => {
    const { api, mirror } = await startTarget([A, C])
    api.pinset.set(B, { ...pinOf(B), ...ONE, name: 'second' })
    const before = new Map(api.pinset)
    expect(await mirror(fileWith(text))).toMatchObject({ code: 1, stderr: expect.stringContaining('no line break') })
    expect(new Map(api.pinset)).toEqual(before)
  })

  it('and counts no failed pin for an error of the whole source', async () => {
    const { mirror } = await startTarget([A, B])
    expect(await mirror(fileWith(`[{"cid":"${A}"}`))).toMatchObject({
      code: 1,
      stdout: expect.stringContaining('1 read: 0 pinned, 1 unchanged, 0 failed'),
    })
  })

  it.each([
    ['after a page', `{"files":[{"cid":"${A}"}],"next_page_token":"x"}`, 'points to a further page'],
    ['within an object', listOf([A, B]).slice(0, -5), 'some items are unreadable'],
    ['between the objects of an array', `[{"cid":"${A}"},{"cid":"${B}"}`, 'array is not terminated'],
  ])('if a file is truncated %s', async (_, text, why) => {
    const { mirror, pinned } = await startTarget([A, B, C])
    expect(await mirror(fileWith(text))).toMatchObject({ code: 1, stderr: expect.stringContaining(why) })
    expect(pinned()).toEqual([A, B, C])
  })

  it.each([
    ['an ignored column', `cid,thumbnail\n${A},${B}\n`, `line 2, ${B}: not pinned`],
    ['a line that may be a comment', `${A}\n#1 Heron ${B}\n`, `line 2, ${B}: not pinned`],
    ["the saved listing of a peer's Kubo", `${A} recursive ipfs-cluster\n`, 'belongs to a cluster'],
    ['a listing of indirect pins', `${A} indirect\n`, 'only indirect pins'],
  ])('if a CID is passed over in %s', async (_, text, why) => {
    const { mirror, pinned } = await startTarget([A, B, C])
    expect(await mirror(fileWith(text))).toMatchObject({ code: 1, stderr: expect.stringContaining(why) })
    expect(pinned()).toEqual([A, B, C])
  })

  it('but those that are commented out, with a warning', async () => {
    const { mirror, pinned } = await startTarget([A, B, C])
    const { code, stderr } = await mirror(fileWith(`${A}\n# ${B}\n${C}\n`))
    expect({ code, pinned: pinned() }).toEqual({ code: 0, pinned: [A, C] })
    expect(stderr).toContain(`line 2: not pinning ${B}`)
  })

  it('that the metadata of a row mentions', async () => {
    const { mirror, pinned } = await startTarget([A, B, C])
    const { code, stderr } = await mirror(fileWith(`cid,metadata.thumbnail\n${A},${B}\n`))
    expect({ code, pinned: pinned() }).toEqual({ code: 0, pinned: [A, B] })
    expect(stderr).toContain('stored as text, and not pinned')
  })

  it('that Kubo lists as an indirect pin', async () => {
    const { mirror, pinned } = await startTarget([A, B])
    expect((await mirror(fileWith(`${A} recursive\n${B} indirect\n${C} indirect\n`))).stdout).toBe(
      'format: ipfs pin ls; columns: cid, mode, name\n3 read: 0 pinned, 1 unchanged, 2 indirect, 0 failed\n',
    )
    expect(pinned()).toEqual([A, B])
  })

  it('and pins nothing if a backup fails its checksum', async () => {
    const { mirror, pinned } = await startTarget([B, C])
    const text = (async function* () {
      yield listOf([A, B])
    })()
    const backup = (await Array.fromAsync(withTrailer(text, { cluster: null, index: 1, time: '' }))).join('')
    const damaged = await mirror(fileWith(backup.replace(listOf([B]), '')))
    expect(damaged).toMatchObject({ code: 1, stderr: expect.stringContaining('checksum') })
    expect(pinned()).toEqual([B, C])
    expect(await mirror(fileWith(backup.replaceAll('\n', '\r\n')))).toMatchObject({ code: 0 })
    expect(pinned()).toEqual([B, A])
  })

  it('if a pin fails', async () => {
    const { api, mirror, pinned } = await startTarget([C])
    api.failNext('pin', new ClusterError('PIN_INVALID', { why: 'no' }))
    expect(await mirror(fileWith(`${A}\n`))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('are left pinned'),
    })
    expect(pinned()).toEqual([C])
  })
})

it.each([
  ['cluster', () => goPeer([A, B], (cid) => (cid === C ? NOT_FOUND : [200, '{}']))],
  ['kubo', () => kubo([A, B], [A, B])],
  ['service', () => service([A, B], 10)],
  ['file', async () => fileWith(`${A}\n${B}`)],
  ['file', async () => fileWith(`[{"cid":"${A}"},{"cid":"${B}"}]`)],
])('--mirror removes what a %s confirms, last, and warns if there is no undo', async (from, start) => {
  const { api, mirror, pinned } = await startTarget([B, C])
  expect(await mirror(`--from=${from}`, await start())).toEqual({
    code: 0,
    stdout: expect.stringContaining('2 read: 1 pinned, 1 unchanged, 1 unpinned, 0 failed'),
    stderr: expect.stringMatching(/^warning: .*no undo.*\n$/),
  })
  expect(pinned()).toEqual([B, A])
  expect(api.calls.map((call) => call.split(/\W/)[0]).filter((name) => /^(un)?pin$/.test(name ?? ''))).toEqual([
    'pin',
    'unpin',
  ])
})

it.each([`name,cid\nfirst,${A}\n"second","${B}"`, `a longer name ${A}\nname ${B}`, `cid,name\n${A},first\n${B}\n`])(
  '--mirror accepts a file that ends with its CID column or a line break: %j',
  async (text) => {
    const { mirror, pinned } = await startTarget([A, B, C])
    expect(await mirror(fileWith(text))).toMatchObject({ code: 0 })
    expect(pinned()).toEqual([A, B])
  },
)

it('--mirror keeps sharded content whose cluster DAG a Kubo lists, since Kubo never lists the root', async () => {
  const { api, mirror, pinned } = await startTarget([A])
  api.pinset.set(C, { ...pinOf(C), ...ONE, type: PinType.meta, reference: A })
  expect(await mirror('--from=kubo', await kubo([A], [A]))).toMatchObject({ code: 0 })
  expect(pinned()).toEqual([A, C])
})

it('--mirror keeps what the text of `pin ls` does not show', async () => {
  const { api, mirror } = await startTarget([])
  const pin = {
    ...pinOf(A),
    ...ONE,
    name: 'a\tb',
    metadata: { k: 'v' },
    origins: [`/ip4/192.0.2.1/tcp/1/p2p/${OTHER}`],
  }
  api.pinset.set(A, pin)
  expect((await mirror(fileWith(`${pinText(escapeStrings(pin))}\n`))).stdout).toContain('1 unchanged, 0 failed')
  expect(api.pinset.get(A)).toEqual(pin)
})

it('--mirror does not take a name in brackets for JSON', async () => {
  const { mirror, pinned } = await startTarget([A, B])
  expect(await mirror(fileWith(`[draft] map,${A}\n`))).toMatchObject({ code: 0 })
  expect(pinned()).toEqual([A])
})

it('--mirror sends its plan as one operation, and prints how to undo it', async () => {
  const { api, mirror } = await startTarget([B, C])
  const got: { changes?: readonly BulkLine[]; options?: unknown } = {}
  const history: Partial<ClusterApi> = {
    operations: async () => [],
    async *bulk(changes, options) {
      Object.assign(got, { changes: await Array.fromAsync(changes), options })
      const step = (cid: string, change: RestoredPin['change']) => ({
        cid,
        change,
        name: '',
        what: '',
        error: '',
        operation: 'op7',
      })
      yield [step(A, 'add'), step(B, 'change'), step(C, 'remove')]
    },
  }
  Object.assign(api, history)
  expect(await mirror('--purge', fileWith(`${A},new\n${B},renamed\n`))).toEqual({
    code: 0,
    stdout: expect.stringContaining('2 read: 1 pinned, 0 unchanged, 1 changed, 1 unpinned, 0 failed'),
    stderr: 'To restore the removed and changed pins: ipfs-cluster-ctl undo op7\n',
  })
  expect(got).toMatchObject({
    changes: [{ pin: { cid: A } }, { pin: { cid: B, name: 'renamed', ...ONE } }, { type: 'unpin', cid: C }],
    options: { command: 'mirror', purges: true, maxRemovals: 1 },
  })
})

it('on a terminal, --mirror prompts before applying removals', async () => {
  fakeTerminal('n', 'y')
  const { mirror, pinned } = await startTarget([C])
  const declined = await mirror(fileWith(`${A}\n`))
  expect(declined).toMatchObject({ code: 1, stderr: expect.stringContaining(`- ${C}`) })
  expect(declined.stderr).toContain('Pin or change 1, and unpin 1? [y/N]')
  expect(pinned()).toEqual([C])
  expect(await mirror('--dry-run', fileWith(`${A}\n`))).toMatchObject({ code: 0 })
  expect(await mirror(fileWith(`${A}\n${C}\n`))).toMatchObject({ code: 0 })
  expect(await mirror('--yes', fileWith(`${A}\n`))).toMatchObject({ code: 0 })
  await mirror(fileWith(`${B}\n`))
  expect(pinned()).toEqual([B])
})

describe('pins that accounts request', () => {
  const own = { ...pinOf(B), ...ONE, name: 'own' }
  const requested = [
    withRequesters({ ...pinOf(A), ...ONE }, ['alice', 'bob'], undefined),
    withRequesters({ ...own, replicationFactorMax: 2 }, ['alice'], own),
  ]
  const accountLines = lines([
    { account: { name: 'alice', createdAt: 1, quota: {} } },
    { token: { createdAt: 1, account: 'alice' } },
    { request: { createdAt: 1, account: 'alice', cid: C }, allocations: [] },
  ])
  const backup = accountLines + requested.map((pin) => `${ROUTES.plan.answer.codec.encode(pin)}\n`).join('')
  const listing = requested.map((pin) => `${pinText(pin)}\n`).join('')

  it('are listed with their accounts, and not as having metadata', () => {
    expect(listing).toMatch(
      /Metadata: no .* \| Requested by: alice, bob\n.*Metadata: no .* \| Also requested by: alice\n$/,
    )
  })

  it.each([backup, listing])("are unchanged by a mirror of the cluster's own export (%#)", async (text) => {
    const { api, mirror } = await startTarget([])
    for (const pin of requested) api.pinset.set(pin.cid, pin)
    expect((await mirror(fileWith(text))).stdout).toContain('2 read: 0 pinned, 2 unchanged, 0 failed')
  })

  it("lose only the administrator's own pin if the source lacks them", async () => {
    const { api, mirror } = await startTarget([C])
    for (const pin of requested) api.pinset.set(pin.cid, pin)
    const { stdout } = await mirror('--dry-run', fileWith(listOf([C])))
    expect(stdout.match(/^- \S+/gm)).toEqual([`- ${B}`])
  })

  it('become ordinary pins in another cluster, which is told about restore', async () => {
    const { api, mirror } = await startTarget([])
    const { code, stderr } = await mirror(fileWith(backup))
    expect([code, stderr]).toEqual([0, expect.stringMatching(/^warning: skipping the accounts.*restore.*\n$/)])
    expect([...api.pinset.values()].map(({ cid, metadata }) => [cid, metadata]).sort()).toEqual(
      [
        [A, {}],
        [B, {}],
      ].sort(),
    )
  })
})
