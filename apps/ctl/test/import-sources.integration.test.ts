import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import timers from 'node:timers/promises'
import { type Pin, pinOf } from '@cluster/interface'
import { cidFromBytes } from '@cluster/runtime/forms'
import { FAKE_PEER_ID, FakeKubo, fakePeer } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { kuboId } from '../src/import/kubo-pins.ts'
import { RemoteSource } from '../src/import/remote-source.ts'
import { servicePins } from '../src/import/service-pins.ts'
import { startPinningService } from './pinning-service.ts'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

/** Recorded responses of Go 1.1.6 peers. */
const GOLDEN = new URL('../../../packages/rest-api/test/golden/rest.json', import.meta.url)
interface Recorded {
  name: string
  response: { status: number; headers: readonly (readonly [string, string])[]; body: string }
}
const linesOf = (text = '') =>
  text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line))

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const C = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
/** The CID `C` in base58. */
const C_BASE58 = 'zb2rhk6GMPQF3hfzwXTaNYFLKomMeC6UXdUt6jZKPpeVirLtV'
const SOON = 4_000_000_000_000_000_000n
const ONE = { replicationFactorMin: 1, replicationFactorMax: 1 }

const cidOf = (n: number): string =>
  cidFromBytes(Buffer.from([1, 0x55, 0x12, 32, ...Buffer.alloc(28), 0, 0, n >> 8, n & 255]))

/** The cluster to import into. */
async function startTarget() {
  const target = await startCluster()
  const run = (...words: string[]) => runProgram(['-l', target.host, 'pin', 'import', ...words])
  return { ...target, run }
}

describe('pin import --from cluster', () => {
  const full: Partial<Pin> = {
    name: 'films',
    metadata: { genre: 'noir' },
    expireAt: SOON,
    replicationFactorMin: 1,
    replicationFactorMax: 2,
    origins: [`/ip4/192.0.2.1/tcp/4001/p2p/${OTHER}`],
  }

  it('previews and imports the pins of another cluster with all their options', async () => {
    const source = await startCluster()
    source.api.pinset.set(A, { ...pinOf(A), ...full })
    source.api.pinset.set(B, { ...pinOf(B, { mode: 'direct' }), ...ONE })
    const { api, run } = await startTarget()
    api.pinset.set(B, { ...pinOf(B, { mode: 'direct' }), ...ONE, name: 'ours' })
    const plan = await run('--from=cluster', '--dry-run', source.host)
    expect(plan.stdout.split('\n')).toEqual([
      expect.stringMatching(`^\\+ ${A} \\| films \\|`),
      '2 read: 1 to be pinned, 1 unchanged, 0 failed',
      '',
    ])
    expect([...api.pinset.keys()]).toEqual([B])
    expect(await run('--from=cluster', source.host)).toMatchObject({ code: 0, stderr: '' })
    expect(api.pinset.get(A)).toMatchObject(full)
    expect(api.pinset.get(B)).toMatchObject({ name: 'ours' })
  })

  it('prefers the peers whose IPFS daemon has the content', async () => {
    const source = await startCluster()
    const [here, there] = [OTHER, FAKE_PEER_ID]
    const daemons = {
      theirs: 'QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabc',
      other: 'QmXZrtE5jQwXNqCJMfHUTQkvhQ4ZAnqMnmzFMJfLewuabd',
    }
    const withDaemon = (id: string, ipfs: string) => {
      const peer = fakePeer(id, id)
      return { ...peer, ipfs: { ...peer.ipfs, id: ipfs } }
    }
    source.api.members = [withDaemon(there, daemons.theirs)]
    source.api.pinset.set(A, { ...pinOf(A), ...ONE, allocations: [there] })
    const { api, run } = await startTarget()
    api.members = [withDaemon(there, daemons.other), withDaemon(here, daemons.theirs)]
    const pin = vi.spyOn(api, 'pin')
    await run('--from=cluster', source.host)
    expect(pin.mock.calls).toMatchObject([[{ cid: A, userAllocations: [here] }, {}]])
  })

  it('imports the recorded pinset of a Go cluster', async () => {
    const golden: readonly Recorded[] = JSON.parse(readFileSync(GOLDEN, 'utf8'))
    const recorded = new Map([
      ['/allocations?filter=all', golden.find(({ name }) => name === 'alloc-filter-all')?.response],
      ['/peers', golden.find(({ name }) => name === 'three-peers')?.response],
    ])
    const go = createServer(({ url = '' }, response) => {
      const { status = 404, headers = [], body = '' } = recorded.get(url) ?? {}
      response.writeHead(status, headers.flat()).end(body)
    }).listen(0, '127.0.0.1')
    onTestFinished(() => void go.close())
    await once(go, 'listening')
    const { api, run } = await startTarget()
    const address = `http://127.0.0.1:${(go.address() as AddressInfo).port}`
    expect(await run('--from=cluster', address)).toMatchObject({ code: 0, stderr: '' })
    const pins = linesOf(recorded.get('/allocations?filter=all')?.body)
    expect(pins.length).toBeGreaterThan(1)
    for (const { cid, name, mode, max_depth } of pins)
      expect(api.pinset.get(cid)).toMatchObject({ name, mode, maxDepth: max_depth })
  })

  it.each([
    ['a Go cluster on the same IPFS daemons', { ready: 404, daemon: OTHER }, [], { 'pin-adopted': A }],
    ['a Go cluster on other daemons', { ready: 404, daemon: FAKE_PEER_ID }, [], {}],
    ['a cluster that names its pins', { ready: 200, daemon: OTHER }, [], {}],
    ['such a cluster with --adopt', { ready: 200, daemon: OTHER }, ['--adopt'], { 'pin-adopted': A }],
  ])('marks pins for adoption only if they have unnamed IPFS pins: %s', async (_, source, flags, metadata) => {
    const bodies = new Map<string, object>([
      ['/peers', { id: FAKE_PEER_ID, ipfs: { id: source.daemon } }],
      ['/allocations?filter=all', { cid: A }],
    ])
    const server = createServer(({ url = '' }, response) => {
      const status = bodies.has(url) ? 200 : source.ready
      response.writeHead(status).end(`${JSON.stringify(bodies.get(url) ?? { code: status })}\n`)
    }).listen(0, '127.0.0.1')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    const { api, run } = await startTarget()
    const peer = fakePeer(OTHER, 'new')
    api.members = [{ ...peer, ipfs: { ...peer.ipfs, id: OTHER } }]
    const words = ['--from=cluster', ...flags, `http://127.0.0.1:${(server.address() as AddressInfo).port}`]
    expect(await run(...words)).toMatchObject({ code: 0, stderr: '' })
    expect(api.pinset.get(A)?.metadata).toEqual(metadata)
    expect((await run('--mirror', ...words)).stdout).toContain('1 unchanged')
  })

  it('--mirror makes the pinset the same', async () => {
    const source = await startCluster()
    source.api.pinset.set(A, { ...pinOf(A), ...ONE, name: 'new name' })
    const { api, run } = await startTarget()
    api.pinset.set(A, { ...pinOf(A), ...ONE, name: 'old name', metadata: { old: '1' }, expireAt: SOON })
    api.pinset.set(B, { ...pinOf(B), ...ONE })
    const plan = await run('--from=cluster', '--mirror', '--dry-run', source.host)
    expect(plan.stdout).toMatch(new RegExp(`^~ ${A} \\| new name .*\n- ${B} `))
    expect(plan.stdout).toContain('1 to be changed, 1 to be unpinned')
    expect(api.pinset.size).toBe(2)
    expect(await run('--from=cluster', '--mirror', source.host)).toMatchObject({
      stdout: '1 read: 0 pinned, 0 unchanged, 1 changed, 1 unpinned, 0 failed\n',
    })
    expect([...api.pinset.values()]).toMatchObject([{ cid: A, name: 'new name', metadata: {}, expireAt: undefined }])
    expect((await run('--from=cluster', '--mirror', source.host)).stdout).toContain('1 unchanged')
  })

  it('--mirror unpins nothing if the source is empty', async () => {
    const source = await startCluster()
    const { api, run } = await startTarget()
    api.pinset.set(B, pinOf(B))
    expect(await run('--from=cluster', '--mirror', source.host)).toMatchObject({
      code: 1,
      stderr: 'error on the source: the listing is empty, so no pins are removed\n',
    })
    expect(api.pinset.size).toBe(1)
  })

  it('reports a wrong address or wrong credentials', async () => {
    const source = await startCluster({ basic_auth_credentials: { ada: 'secret' } })
    source.api.pinset.set(A, pinOf(A))
    const { api, run } = await startTarget()
    expect(await run('--from=cluster', source.host)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error reading .*: HTTP status 401: /),
    })
    expect(await run('--from=cluster', '/ip4/127.0.0.1/tcp/1')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error reading .*: .*ECONNREFUSED/),
    })
    expect(api.pinset.size).toBe(0)
    expect(await run('--from=cluster', '--from-auth=ada:secret', source.host)).toMatchObject({ code: 0 })
    expect(api.pinset.size).toBe(1)
  })
})

describe('pin import --from kubo', () => {
  it('imports names and modes', async () => {
    await using kubo = await FakeKubo.start()
    kubo.repo.pins.set(A, 'recursive').set(B, 'direct')
    kubo.repo.pinNames.set(A, 'films')
    const { api, run } = await startTarget()
    expect(await run('--from=kubo', kubo.api)).toMatchObject({ code: 0, stderr: '' })
    expect([...api.pinset.values()]).toMatchObject([
      { cid: A, name: 'films', mode: 'recursive' },
      { cid: B, name: '', mode: 'direct' },
    ])
  })

  it.each([[[]], [['--mirror']]])('leaves pins with the mark of a cluster as they are %j', async (flags) => {
    await using kubo = await FakeKubo.start()
    kubo.repo.pins.set(A, 'recursive').set(B, 'recursive').set(C, 'recursive')
    kubo.repo.pinNames.set(A, 'ipfs-cluster').set(B, 'ipfs-cluster').set(C, 'ipfs-cluster, over the direct pin mine')
    const { api, run } = await startTarget()
    const before = { ...pinOf(A), ...ONE, name: 'ours', metadata: { a: '1' }, expireAt: SOON }
    api.pinset.set(A, before)
    expect(await run('--from=kubo', ...flags, kubo.api)).toMatchObject({ code: 0 })
    expect([A, B, C].map((cid) => api.pinset.get(cid))).toMatchObject([before, { name: '' }, { name: 'mine' }])
  })

  it("neither changes nor removes pins when it reads the cluster's own Kubo", async () => {
    await using kubo = await FakeKubo.start()
    kubo.repo.pins.set(A, 'recursive').set(C, 'recursive')
    const { api, run } = await startTarget()
    const peer = fakePeer(FAKE_PEER_ID, 'peer')
    api.members = [{ ...peer, ipfs: { ...peer.ipfs, id: await kuboId(new RemoteSource(kubo.api, undefined)) } }]
    const before = [A, B].map((cid) => ({ ...pinOf(cid), ...ONE, name: 'ours', expireAt: SOON }))
    for (const pin of before) api.pinset.set(pin.cid, pin)
    expect(await run('--from=kubo', kubo.api)).toMatchObject({ code: 0 })
    expect((await run('--from=kubo', '--mirror', kubo.api)).stderr).toContain('this Kubo belongs to the cluster')
    expect([...api.pinset.values()]).toMatchObject([...before, { cid: C }])
  })

  it('neither changes nor removes pins if the Kubo may be that of a stopped peer', async () => {
    await using kubo = await FakeKubo.start()
    kubo.repo.pins.set(A, 'recursive').set(C, 'recursive')
    const { api, run } = await startTarget()
    const peer = fakePeer(OTHER, 'stopped')
    api.members = [{ ...peer, error: 'unreachable', ipfs: { ...peer.ipfs, id: undefined } }]
    const before = [A, B].map((cid) => ({ ...pinOf(cid), ...ONE, name: 'ours', expireAt: SOON }))
    for (const pin of before) api.pinset.set(pin.cid, pin)
    const stderr = expect.stringContaining(`may belong to peer ${OTHER}`)
    expect(await run('--from=kubo', kubo.api)).toMatchObject({ code: 0, stderr })
    expect(await run('--from=kubo', '--mirror', kubo.api)).toMatchObject({ code: 1, stderr })
    expect([...api.pinset.values()]).toMatchObject([...before, { cid: C }])
  })

  it('reports a listing that Kubo aborts as incomplete', async () => {
    await using kubo = await FakeKubo.start()
    kubo.repo.pins.set(A, 'recursive').set(B, 'recursive')
    kubo.fail('pin/ls', { type: 'cut', after: 1, how: { trailer: 'the disk is gone' } })
    const { run } = await startTarget()
    expect(await run('--from=kubo', '--mirror', kubo.api)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('the listing is incomplete: the disk is gone'),
    })
  })
})

describe('pin import --from service', () => {
  const pinsOf = (count: number) =>
    Array.from({ length: count }, (_, n) => ({
      requestid: `r${n}`,
      status: n === 7 ? 'failed' : 'pinned',
      created: new Date(1_700_000_000_000 + Math.floor(n / 300)).toISOString(),
      pin: { cid: cidOf(n), name: `n${n}`, meta: { app: 'x' } },
    }))

  it('imports names and metadata, using a token', async () => {
    const address = await startPinningService(pinsOf(10), 'a-token')
    const { api, run } = await startTarget()
    vi.stubEnv('IMPORT_CREDENTIALS', 'a-token')
    expect(await run('--from=service', address)).toMatchObject({
      code: 0,
      stdout: '9 read: 9 pinned, 0 unchanged, 0 failed\n',
    })
    expect(api.pinset.get(cidOf(9))).toMatchObject({ name: 'n9', metadata: { app: 'x' } })
    expect(await run('--from=service', '--from-auth=other', address)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('no such token'),
    })
  })

  /** Reads a service that first gives these responses, and records the waits instead of waiting. */
  async function readLimited(refusals: (readonly [status: number, retryAfter?: string])[]) {
    const server = createServer((_, response) => {
      const [status = 200, after] = refusals.shift() ?? []
      const pin = { cid: A, meta: { n: 1, none: null } }
      response.writeHead(status, after ? { 'retry-after': after } : {})
      response.end(JSON.stringify({ count: 1, results: [{ requestid: 'r', pin }] }))
    }).listen(0, '127.0.0.1')
    const wait = vi.spyOn(timers, 'setTimeout').mockResolvedValue(undefined)
    onTestFinished(() => {
      wait.mockRestore()
      server.close()
    })
    await once(server, 'listening')
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const found = await Array.fromAsync(servicePins(new RemoteSource(address, undefined)))
    return { found, waits: wait.mock.calls.map(([ms]) => ms) }
  }

  it('waits for a rate limit, and converts metadata to text', async () => {
    const date = new Date(Date.now() + 600_000).toUTCString()
    expect(await readLimited([[429, '15'], [429], [503, date]])).toMatchObject({
      found: [{ value: { cid: A, metadata: { n: '1', none: 'null' } } }],
      waits: [15_000, 2_000, expect.closeTo(600_000, -5)],
    })
  })

  it('gives up on a rate limit that does not end', async () => {
    await expect(readLimited([[429, '86400']])).rejects.toThrow('try again in 86400 s')
    await expect(readLimited(Array.from({ length: 11 }, () => [429, '1']))).rejects.toThrow('limiting requests')
  })

  it('paginates, even if many pins have the same timestamp', async () => {
    const address = await startPinningService(pinsOf(2_500), 'a-token')
    const found = await Array.fromAsync(servicePins(new RemoteSource(address, 'a-token')))
    const cids = found.map((next) => ('value' in next ? next.value.cid : next.why))
    expect(cids).toHaveLength(2_499)
    expect(new Set(cids).size).toBe(2_499)
  })
})

describe('pin import of a list', () => {
  const importing = async (text: string) => {
    const folder = mkdtempSync(join(tmpdir(), 'ctl-list-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const file = join(folder, 'pins')
    writeFileSync(file, text)
    const { api, run } = await startTarget()
    return { ...(await run(file)), pins: [...api.pinset.values()] }
  }

  it.each<[string, string, readonly Partial<Pin>[]]>([
    ['a CID in each line', `${A}\n\n# later\n  ${B}\r\n${C}`, [{ cid: A, name: '' }, { cid: B }, { cid: C }]],
    [
      'pasted CIDs and URLs',
      `ipfs://${A}\nhttps://gateway.example/ipfs/${B}\n${C_BASE58}\n`,
      [{ cid: A }, { cid: B }, { cid: C }],
    ],
    [
      'CIDs and names',
      `${A},"a, b"\n${B},c\n`,
      [
        { cid: A, name: 'a, b' },
        { cid: B, name: 'c' },
      ],
    ],
    [
      'what `ipfs pin ls` prints',
      `${A} recursive my films\n${B} direct\n${C} indirect\n`,
      [
        { cid: A, name: 'my films' },
        { cid: B, mode: 'direct' },
      ],
    ],
    [
      'a spreadsheet export',
      `\ufeffName;CID;Expire_At;metadata.a;replication-factor-min;replication-factor-max\r\nx;${A};2096-10-02 07:06:40Z;1;1;2\r\n;${B}\r\n`,
      [
        { cid: A, name: 'x', expireAt: SOON, metadata: { a: '1' }, replicationFactorMax: 2 },
        { cid: B, name: '', metadata: {} },
      ],
    ],
    ['a table with unknown headers', `\tipfs_pin_hash\n\t${A}\n`, [{ cid: A }]],
  ])('%s', async (_what, text, expected) => {
    const { code, stderr, pins } = await importing(text)
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
    expect(pins).toHaveLength(expected.length)
    // The pins are sent concurrently, so their order varies.
    for (const pin of expected) expect(pins).toContainEqual(expect.objectContaining(pin))
  })

  it('reports each line without a valid CID', async () => {
    const { code, stderr, pins } = await importing(`${A}\n${B.slice(0, 30)}\nwords\n${C}\n`)
    expect(code).toBe(1)
    expect(stderr).toMatch(/^error on line 2, .*too short.*\nerror on line 3, words: /)
    expect(pins).toHaveLength(2)
  })
})

it('rejects conflicting options', async () => {
  expect(await runProgram(['pin', 'import', '--from=web', 'x'])).toMatchObject({
    code: 1,
    stderr: 'error : --from must be file, cluster, kubo or service\n',
  })
  expect(await runProgram(['pin', 'import', '--follow', 'x'])).toMatchObject({ code: 1 })
})
