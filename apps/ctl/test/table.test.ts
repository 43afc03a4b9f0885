import { pinOf, TrackerStatus } from '@cluster/interface'
import { expect, it } from 'vitest'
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
