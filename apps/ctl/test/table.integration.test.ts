import { emptyOverview } from '@cluster/health'
import { ClusterError, pinOf, TrackerStatus, withNamedPins } from '@cluster/interface'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type Column, Table } from '../src/format/table.ts'
import { runProgram } from './run-program.ts'
import { OTHER, startCluster } from './server.ts'

const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
const COLUMNS: readonly Column<string>[] = [
  { header: 'ID', cell: () => '0123456789' },
  { header: 'NAME', cell: (name) => name, isText: true },
  { header: 'END', cell: () => 'x' },
]

function linesOf(names: readonly string[], width?: number): readonly string[] {
  const table = new Table(COLUMNS, width)
  return [...names.flatMap((name) => table.add(name)), ...table.flush()]
}

it('aligns wide characters, and escapes control characters', () => {
  expect(linesOf(['写真写真写', 'a\n\u001b', ''])).toEqual([
    'ID          NAME        END',
    '0123456789  写真写真写  x',
    '0123456789  a\\n\\u001b   x',
    '0123456789  -           x',
  ])
})

it('truncates only free text, and only on a terminal', () => {
  const name = '写真'.repeat(40)
  expect(linesOf([name], 27)[1]).toBe('0123456789  写真写真…   x')
  expect(linesOf([name], 5)[1]).toBe('0123456789  写真写…   x')
  expect(linesOf(['a name that wraps'], 20)[1]).toContain('a name that wraps')
  expect(linesOf([name])[1]).toContain(name)
})

it('holds back only the first rows', () => {
  const table = new Table(COLUMNS, 80)
  const counts = Array.from({ length: 102 }, () => table.add('name').length)
  expect(counts.slice(98)).toEqual([0, 101, 1, 1])
})

it('pin ls, status and peers ls print one row per item, with the names of peers', async () => {
  const { api, host } = await startCluster()
  await api.pin(pinOf(CID, { name: 'photos' }))
  const other = (await api.status(CID)).peerMap.get(OTHER)
  if (other) api.statuses.set(CID, new Map([[OTHER, { ...other, status: TrackerStatus.pinError, error: 'no\nspace' }]]))
  const rows = async (line: string) =>
    (await runProgram(['--host', host, ...line.split(' '), '--table'])).stdout
      .split('\n')
      .map((row) => row.split(/ {2,}/))
  expect((await rows('pin ls')).map((row) => row.slice(0, 2))).toEqual([['CID', 'NAME'], [CID, 'photos'], ['']])
  expect((await rows('status --filter error')).slice(0, 2)).toEqual([
    ['CID', 'NAME', 'STATUS', 'PEERS'],
    [CID, 'photos', 'PIN_ERROR', 'two: no\\nspace'],
  ])
  expect((await rows('peers ls')).map((row) => row.slice(0, 2))).toContainEqual(['two', OTHER])
  expect(await runProgram(['--host', host, '--enc', 'json', 'status', '--table'])).toMatchObject({
    code: 1,
    stdout: '',
  })
})

const LARGE = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
const UNSIZED = 'QmbFMke1KXqnYyBBWxB74N4c5SBnJMVAiMNRcGu6x1AwQH'
const SITE = 'bafkqabtimvwgy3yk'

/** Three pins and the record of a site, with stdout as a terminal of the given width. */
async function onTerminal(width = 200) {
  const { api, host } = await startCluster()
  const expireAt = BigInt(new Date(2031, 2, 4, 12).getTime()) * 1_000_000n
  for (const pin of [
    { ...pinOf(CID, { name: 'small', expireAt }), size: 900 },
    { ...withNamedPins(pinOf(LARGE, { name: 'a' }), ['docs']), size: 5_000_000 },
    pinOf(UNSIZED),
    { ...pinOf(SITE, { metadata: { 'pin-record': SITE } }), size: 6 },
  ])
    api.pinset.set(pin.cid, pin)
  const { isTTY, columns } = process.stdout
  Object.assign(process.stdout, { isTTY: true, columns: width })
  onTestFinished(() => void Object.assign(process.stdout, { isTTY, columns }))
  const ctl = async (line: string) => {
    const result = await runProgram(['--host', host, ...line.split(' ')])
    return {
      ...result,
      rows: result.stdout
        .trimEnd()
        .split('\n')
        .map((row) => row.split(/ {2,}/)),
    }
  }
  return { api, ctl }
}

it.each(['pin ls', 'status'])(
  '%s prints a table without records on a terminal, and everything elsewhere',
  async (command) => {
    const { ctl } = await onTerminal()
    expect((await ctl(command)).rows.map(([cid]) => cid).sort()).toEqual(['CID', CID, LARGE, UNSIZED])
    for (const more of ['--no-table', '--table=false', '--json', SITE])
      expect((await ctl(`${command} ${more}`)).stdout).toContain(SITE)
    process.stdout.isTTY = false
    expect((await ctl(command)).stdout).toContain(`${CID} | small`)
  },
)

it('lists the largest pins first, with all names and the expiry, in the columns that fit', async () => {
  const { ctl } = await onTerminal(80)
  expect((await ctl('pin ls --sort size')).rows).toEqual([
    ['CID', 'NAME', 'SIZE', 'EXPIRES'],
    [LARGE, 'a, docs', '5.0 MB', '-'],
    [CID, 'small', '900 B', '2031-03-04'],
    [UNSIZED, '-', 'unknown', '-'],
  ])
  const { rows, stderr } = await ctl('pin ls --sort size --limit 1')
  expect(rows.map(([cid]) => cid)).toEqual(['CID', LARGE])
  expect(stderr).toContain('1 pin of unknown size')
  for (const bad of ['name', `size ${CID}`, `size --cursor ${CID}`, 'size --limit 10001'])
    expect((await ctl(`pin ls --sort ${bad}`)).code, bad).toBe(1)
})

it('prints a table, but no unsorted list, if the peer refuses the options for them', async () => {
  const { api, ctl } = await onTerminal()
  const refuseOnce = () =>
    vi.spyOn(api, 'pins').mockImplementationOnce(() => {
      throw new ClusterError('BAD_REQUEST', { why: 'unknown parameter' })
    })
  refuseOnce()
  expect((await ctl('pin ls')).rows).toHaveLength(5)
  refuseOnce()
  expect(await ctl('pin ls --no-table --sort size')).toMatchObject({
    code: 2,
    stdout: expect.stringContaining('cannot sort by size'),
  })
})

it('shows the space of each peer, and says once that a peer is unreachable', async () => {
  const { api, ctl } = await onTerminal()
  const error = 'cannot reach any of many addresses'
  const peers = [
    { ...emptyOverview(api.self.id, 'one'), usedBytes: 3_000_000n, freeBytes: 40_000_000_000n },
    { ...emptyOverview(OTHER, 'two'), error },
  ]
  Object.assign(api, { overview: async () => ({ pins: 4, peers }) })
  const other = (await api.status(CID)).peerMap.get(OTHER)
  for (const cid of [CID, LARGE])
    if (other) api.statuses.set(cid, new Map([[OTHER, { ...other, status: TrackerStatus.clusterError, error }]]))
  expect(await ctl('status')).toMatchObject({
    stdout: expect.not.stringContaining(error),
    stderr: 'two: unreachable\n',
  })
  expect((await ctl('peers ls')).rows.map((row) => row.slice(-3, -1))).toEqual([
    ['USED', 'FREE'],
    ['3.0 MB', '40 GB'],
    ['unknown', 'unknown'],
  ])
})
