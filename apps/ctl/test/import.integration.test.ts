import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { ClusterError, type Pin, PinType, pinOf } from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { newOptionsOf } from '@cluster/pinset/import-plan'
import { FAKE_PEER_ID } from '@cluster/testkit'
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const A = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const B = 'QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg'
const C = 'bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy'
const ORIGIN = `/ip4/192.0.2.1/tcp/4001/p2p/${OTHER}`
const SECOND = 1_000_000_000n
const [SOON, LATE] = [4_000_000_000n * SECOND, 5_000_000_000n * SECOND]

let path: string
beforeEach(() => {
  const folder = mkdtempSync(join(tmpdir(), 'ctl-import-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  path = join(folder, 'pins.json')
})

/** Builds one line of `state export` output for a pin. */
const lineOf = (cid: string, pin: Partial<Pin> = {}): string =>
  ROUTES.allocations.answer.codec.encode({ ...pinOf(cid), replicationFactorMin: 1, replicationFactorMax: 1, ...pin })

async function importing(content: string | Uint8Array, ...flags: string[]) {
  const cluster = await startCluster()
  const run = (text = content) => {
    writeFileSync(path, text)
    return runProgram(['-l', cluster.host, 'pin', 'import', ...flags, path])
  }
  return { ...cluster, run }
}

describe('pin import', () => {
  it('pins each line with all of its options', async () => {
    const known = {
      name: 'with “name”, and more',
      metadata: { key: 'a=b&c', empty: '' },
      origins: [ORIGIN],
      expireAt: SOON,
      replicationFactorMin: 1,
      replicationFactorMax: 2,
    }
    const direct = { mode: 'direct', maxDepth: 0 } as const
    const { api, run } = await importing(`${lineOf(A, { ...known, allocations: [OTHER] })}\n${lineOf(B, direct)}\n`)
    const pin = vi.spyOn(api, 'pin')
    expect(await run()).toEqual({
      code: 0,
      stdout: expect.stringContaining('2 read: 2 pinned, 0 unchanged, 0 failed'),
      stderr: '',
    })
    expect(api.pinset.get(A)).toMatchObject(known)
    expect(api.pinset.get(B)).toMatchObject(direct)
    // The import asks the cluster to allocate each pin to the peers listed in the export, since their IPFS nodes have
    // the content.
    expect(pin.mock.calls.map(([{ cid, userAllocations }]) => [cid, userAllocations])).toContainEqual([A, [OTHER]])
  })

  it('declines searches for the pins that the exporting cluster would not search for', async () => {
    const marked = { timestamp: SECOND, metadata: { 'pin-search': 'auto' } }
    const sent = [{ timestamp: SECOND }, marked, {}].map((pin) => newOptionsOf({ ...pinOf(A), ...pin }).metadata)
    expect(sent).toEqual([{ 'pin-search': 'never' }, {}, {}])
    // Like Go, this cluster has no bulk route, and would store the key.
    const { api, run } = await importing(lineOf(A, { timestamp: SECOND }))
    await run()
    expect(api.pinset.get(A)?.metadata).toEqual({})
  })

  it('is idempotent', async () => {
    const { api, run } = await importing(
      [
        lineOf(A, { name: 'a', expireAt: SOON + 1n }),
        lineOf(B, { replicationFactorMin: -1, replicationFactorMax: -1 }),
      ].join('\n'),
    )
    await run()
    api.calls.length = 0
    expect((await run()).stdout).toMatch(/^format: JSON; columns: cid, .*\n2 read: 0 pinned, 2 unchanged, 0 failed$/m)
    expect(api.calls.filter((call) => call.startsWith('pin '))).toEqual([])
  })

  it.each<[string, Partial<Pin>, Partial<Pin>, Partial<Pin> | undefined]>([
    [
      'keeps its name and metadata',
      { name: 'ours', metadata: { a: '1' } },
      { name: 'theirs', metadata: { b: '2' } },
      undefined,
    ],
    [
      'gets a name and metadata if it has none',
      {},
      { name: 'x', metadata: { b: '2' } },
      { name: 'x', metadata: { b: '2' } },
    ],
    ['does not expire sooner', { expireAt: LATE }, { expireAt: SOON }, undefined],
    ['gains no expiry', {}, { expireAt: SOON }, undefined],
    ['expires later', { expireAt: SOON, name: 'n' }, { expireAt: LATE }, { expireAt: LATE, name: 'n' }],
    ['loses its expiry', { expireAt: SOON }, {}, { expireAt: undefined }],
    ['stays recursive', {}, { mode: 'direct', maxDepth: 0 }, undefined],
    ['becomes recursive', { mode: 'direct', maxDepth: 0 }, {}, { mode: 'recursive', maxDepth: -1 }],
    ['keeps its replication factors', { replicationFactorMin: 2, replicationFactorMax: 2 }, {}, undefined],
    ['stays everywhere', { replicationFactorMin: -1, replicationFactorMax: -1 }, {}, undefined],
    [
      'keeps its replication factors if the export has none',
      {},
      { replicationFactorMin: 0, replicationFactorMax: 0 },
      undefined,
    ],
    [
      'gets higher replication factors',
      { replicationFactorMin: 1, replicationFactorMax: 2 },
      { replicationFactorMin: 2, replicationFactorMax: 2 },
      { replicationFactorMin: 2, replicationFactorMax: 2 },
    ],
    [
      'becomes pinned everywhere',
      {},
      { replicationFactorMin: -1, replicationFactorMax: -1 },
      { replicationFactorMin: -1, replicationFactorMax: -1 },
    ],
    ['stays sharded', { type: PinType.meta, reference: B }, { name: 'n' }, undefined],
  ])('an existing pin %s', async (_what, there, exported, expected) => {
    const { api, run } = await importing(lineOf(A, exported))
    const before = { ...pinOf(A), replicationFactorMin: 1, replicationFactorMax: 1, ...there }
    api.pinset.set(A, before)
    const { code, stdout } = await run()
    expect(code).toBe(0)
    if (expected === undefined) {
      expect(stdout).toContain('0 pinned, 1 unchanged')
      expect(api.pinset.get(A)).toEqual(before)
    } else {
      expect(stdout).toContain('0 unchanged, 1 changed')
      expect(api.pinset.get(A)).toMatchObject(expected)
    }
  })

  it('merges two lines with the same CID', async () => {
    const { api, run } = await importing(
      `${lineOf(A, { name: 'first' })}\n${lineOf(A, { name: 'second', expireAt: SOON })}`,
    )
    expect((await run()).stdout).toContain('1 pinned, 1 unchanged')
    expect(api.pinset.get(A)).toMatchObject({ name: 'first', expireAt: undefined })
  })

  it('reads the JSON array of old releases, and reformatted JSON', async () => {
    const old = `{"cid":"${A}","name":"a","type":"pin","allocations":[],"max_depth":0,"reference":""}`
    const { api, run } = await importing(`[${old},\n{"cid":"${B}"}]`)
    expect((await run()).code).toBe(0)
    expect(api.pinset.get(A)).toMatchObject({ name: 'a', mode: 'direct' })
    await run(`\ufeff${JSON.stringify(JSON.parse(lineOf(C)), undefined, 2)}\n`)
    expect([...api.pinset.keys()].sort()).toEqual([A, B, C].sort())
  })

  it.each([
    [`cid,name\n${A},first\n${B},sec`, true],
    [`cid,name\n${A},first\n${B}`, true],
    [`cid,name\n${A},first\n${B},second\n`, false],
    [`${A}\n${B}`, false],
  ])('imports %j, and warns if the last line may be truncated', async (text, warns) => {
    const { api, run } = await importing(text)
    expect(await run()).toMatchObject({
      code: 0,
      stderr: warns ? expect.stringMatching(/^warning: the last line .* may be truncated.*\n$/) : '',
    })
    expect(new Set(api.pinset.keys())).toEqual(new Set([A, B]))
  })

  it('reports each failed line and continues', async () => {
    const { api, run } = await importing('')
    // The pins of the first and last lines are sent concurrently and arrive in any order.
    const pin = api.pin.bind(api)
    api.pin = async (request) => {
      if (request.cid === A) throw new ClusterError('PIN_INVALID', { why: 'not this one' })
      return pin(request)
    }
    const lines = [
      lineOf(A),
      'words',
      `{"cid":"${B}","mode":"x"}`,
      '{"cid":"nothing"}',
      lineOf(C).slice(0, 60),
      lineOf(C),
    ]
    const { code, stdout, stderr } = await run(lines.join('\n'))
    expect(code).toBe(1)
    expect(stdout).toMatch(/^format: JSON; columns: cid, .*\n6 read: 1 pinned, 0 unchanged, 5 failed$/m)
    const errors = stderr.trimEnd().split('\n').sort()
    expect(errors).toEqual([
      `error on line 1, ${A}: not this one`,
      expect.stringMatching(/^error on line 2: the line is not a JSON object/),
      `error on line 3, ${B}: mode: expected the pin mode recursive or direct, got "x"`,
      expect.stringMatching(/^error on line 4, nothing: cid: "nothing": invalid cid: /),
      expect.stringMatching(/^error on line 5: the object is not closed/),
    ])
  })

  it.each<[string, string | Uint8Array, RegExp]>([
    ['an empty file', '', /^no pins found$/],
    ['an empty list', '[]\n', /^no pins found$/],
    [
      'a legacy encoding',
      Buffer.from(`${lineOf(A, { name: 'café' })}\n`, 'latin1'),
      /^line 1: the text is not UTF-8: .*\. This is not a list of pins$/,
    ],
    ['an archive', gzipSync(lineOf(A)), /^the input has NUL bytes\. It is compressed/],
    ['another file', 'CLUSTER_SECRET=1\nA=2\n', /^no pins found$/],
    ['JSON of something else', '{"name":"x"}\n', /^line 1: missing cid\. This is not a list of pins$/],
  ])('%s is one error, and nothing is pinned', async (_what, content, why) => {
    const { api, run } = await importing(content)
    const { code, stdout, stderr } = await run()
    expect({ code, stdout }).toEqual({ code: 1, stdout: '' })
    const start = `error reading ${path}: `
    expect(stderr.startsWith(start)).toBe(true)
    expect(stderr.slice(start.length).trimEnd()).toMatch(why)
    expect(api.pinset.size).toBe(0)
  })

  it('a file in UTF-16 is read', async () => {
    const { api, run } = await importing('')
    expect(await run(Buffer.from(`\ufeff${lineOf(A, { name: 'café' })}\r\n`, 'utf16le'))).toMatchObject({ code: 0 })
    expect(api.pinset.get(A)?.name).toBe('café')
  })

  it('rejects a name in a legacy encoding instead of mangling it', async () => {
    const { api, run } = await importing('')
    const latin = Buffer.from(`${lineOf(A)}\n${lineOf(B, { name: 'café' })}\n`, 'latin1')
    expect(await run(latin)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error on line 2: the text is not UTF-8: .*\n$/),
    })
    expect([...api.pinset.keys()]).toEqual([A])
  })

  it('- is the standard input', async () => {
    const { api, host } = await startCluster()
    vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from([Buffer.from(lineOf(A))]) as never)
    onTestFinished(() => void vi.restoreAllMocks())
    expect((await runProgram(['-l', host, 'pin', 'import', '-'])).code).toBe(0)
    expect(api.pinset.has(A)).toBe(true)
  })

  it('fails for a nonexistent file or a missing argument', async () => {
    expect(await runProgram(['pin', 'import', path])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error reading .*ENOENT/),
    })
    expect(await runProgram(['pin', 'import'])).toMatchObject({
      code: 1,
      stderr: 'error : need a file, or - for the standard input\n',
    })
  })

  it('stops at the first error that would affect all pins', async () => {
    const { api, run } = await importing(Array.from({ length: 1_000 }, () => lineOf(A)).join('\n'))
    api.failNext('pin', new ClusterError('FOLLOWER_MODE', {}))
    const { code, stdout } = await run()
    expect(code).toBe(2)
    expect(stdout).toContain('follower mode')
    const closed = await runProgram(['-l', '/ip4/127.0.0.1/tcp/1', 'pin', 'import', path])
    expect(closed).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^No peer is listening .*\n$/),
      stdout: expect.stringContaining('Code: 0'),
    })
  })

  it('drops the allocations to fit large metadata, and names the limit if it still does not fit', async () => {
    const allocations = Array.from({ length: 40 }, () => OTHER)
    const long = { allocations, metadata: { text: 'x'.repeat(7_000) } }
    const { api, run } = await importing(
      `${lineOf(A, long)}\n${lineOf(B, { metadata: { text: 'x'.repeat(30_000) } })}\n`,
    )
    const pin = vi.spyOn(api, 'pin')
    const { code, stderr } = await run()
    expect(code).toBe(1)
    expect(stderr).toMatch(new RegExp(`^error on line 2, ${B}: the metadata exceeds .*max_header_bytes`))
    expect(pin.mock.calls).toMatchObject([[{ cid: A, metadata: long.metadata, userAllocations: [] }, {}]])
  })

  it('falls back to local reads with a Go leader', async () => {
    const { api, run } = await importing(lineOf(A))
    api.failNext('readBarrier', new ClusterError('NO_CONSISTENT_READ', { leader: OTHER }))
    expect(await run()).toMatchObject({ code: 0, stderr: '' })
    expect(api.pinset.has(A)).toBe(true)
  })

  it('skips expired pins', async () => {
    const { api, run } = await importing(lineOf(A, { expireAt: SECOND }))
    expect(await run()).toMatchObject({ code: 0, stdout: expect.stringContaining('0 pinned, 0 unchanged') })
    expect(api.pinset.size).toBe(0)
  })

  it('explains how to import sharded content', async () => {
    const sharded = [
      lineOf(A, { name: 'films', type: PinType.meta, reference: B }),
      lineOf(B, { type: PinType.clusterDag, maxDepth: 0, reference: A }),
      lineOf(C, { type: PinType.shard, maxDepth: 1 }),
    ].join('\n')
    const { api, run } = await importing(sharded)
    const { code, stdout, stderr } = await run()
    expect({ code, stdout }).toEqual({
      code: 1,
      stdout: expect.stringContaining('3 read: 0 pinned, 0 unchanged, 2 parts of sharded content, 1 failed'),
    })
    expect(stderr).toMatch(new RegExp(`^error on line 1, ${A}: "films" is sharded.* pin add ${A}\``))
    api.pinset.set(A, { ...pinOf(A), replicationFactorMin: 1, replicationFactorMax: 1 })
    expect((await run()).code).toBe(0)
    expect(api.pinset.get(A)).toMatchObject({ name: 'films', type: PinType.data, mode: 'recursive' })
  })

  it('--dry-run prints the pins that it would create', async () => {
    const { api, run } = await importing(`${lineOf(A, { name: 'planned' })}\n${lineOf(B)}\n`, '--dry-run')
    api.pinset.set(B, { ...pinOf(B), replicationFactorMin: 1, replicationFactorMax: 1 })
    const { code, stdout } = await run()
    expect(code).toBe(0)
    const [pin, ...summary] = stdout.split('\n')
    expect(pin).toMatch(
      new RegExp(`^\\+ ${A} \\| planned \\| PIN \\| Repl\\. Factor: 1--1 \\| Allocations: \\[${FAKE_PEER_ID}\\]`),
    )
    expect(summary.join('\n')).toMatch(
      /^format: JSON; columns: cid, .*\n2 read: 1 to be pinned, 1 unchanged, 0 failed$/m,
    )
    expect([...api.pinset.keys()]).toEqual([B])
  })

  it('--enc=json prints the counts as an object', async () => {
    const { run } = await importing(lineOf(A), '--enc=json')
    expect(JSON.parse((await run()).stdout)).toEqual({
      read: 1,
      pinned: 1,
      improved: 0,
      unchanged: 0,
      expired: 0,
      sharded: 0,
      failed: 0,
      unpinned: 0,
      indirect: 0,
      format: 'JSON',
      columns: expect.arrayContaining(['cid', 'name']),
    })
  })
})
