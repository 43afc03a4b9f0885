import { type CostCase, checkCost, distinct, filled, unsortedMarks } from '@cluster/testkit'
import { test } from 'vitest'
import { ignoreRulesOf } from '../src/ignore-rules.ts'
import { Layout } from '../src/import/layout.ts'
import { listedCids } from '../src/import/listed-cids.ts'
import { bytesOf } from '../src/quota-flags.ts'
import { formatSideFile, parseSideFile } from '../src/side-file.ts'
import { matcherOf } from '../src/versions/pattern.ts'

const TEXT = 256 << 10
const CID = 'bafkreibm6jg3ux5qumhcn2b3flc3tyu6dmlb4xa7u5bf44yegnrjhc4yeq'

/** The first line decides the format. */
const list = (text: string) =>
  Array.fromAsync(
    listedCids(ReadableStream.from([Buffer.from(text)]), text.split('\n', 1).join(), new Layout(() => {})),
  )
const line = (text: string) => list(`${CID}\n${text}\n`)
const sideFile = (lines: string) => parseSideFile(formatSideFile({ owners: new Map(), links: new Map() }) + lines)
const ignores = (rules: string, path: string) =>
  ignoreRulesOf(
    rules.split('\n').map((text) => ({ text, place: 'file' })),
    ['.'],
  ).ignores(path)

test.each<CostCase>([
  ['a list whose first line has many spaces', () => list(`${CID} a${filled(TEXT, ' ')}b\n`), 'read'],
  ['a list with many separators', () => line(`${CID} a${filled(TEXT, ',')}b`), 'read'],
  ['a list with many quotes', () => line(`${CID} ${filled(TEXT, '""')}"`), 'read'],
  ['a list with many hyphens', () => line(`${filled(TEXT, '-')}a`), 'read'],
  ['a list with many IPNS paths', () => line(`${filled(2 * TEXT, 'ipns/')} a`), 'read'],
  [
    'a list with the columns of pin ls',
    () => line(`${CID}${filled(4 * TEXT, ' | A | Repl. Factor: 1 | Allocations: [')}`),
    'read',
  ],
  ['a list with many CIDs on a line', () => line(filled(TEXT, `${CID} `)), 'read'],
  ['CSV with an open quote', () => list(`cid,name\n${CID},"${filled(TEXT, 'a\n')}`), /Max Record Size/],
  ['CSV with many cells', () => list(`cid,name\n${CID}${filled(TEXT / 4, ',')}\n`), 'read'],
  ['CSV with many IPNS paths in a cell', () => list(`name,cid\na,${filled(TEXT / 4 - 9, 'ipns/')} a\n`), 'read'],
  ['a side file with many lines', () => sideFile(distinct(4 * TEXT, (id) => `"${id}" owner 1 1\n`)), 'read'],
  ['a side file with many escapes', () => sideFile(`"${filled(65_000, '\\"')}\n`), 'read'],
  [
    'an ignore file with many rules',
    () =>
      ignores(
        distinct(TEXT / 8, (id) => `*.${id}x`, '\n'),
        'a/b',
      ),
    'read',
  ],
  ['an ignore rule with many asterisks', () => ignores(`${'*a'.repeat(20)}*b`, 'a'.repeat(255)), 'read'],
  [
    'an ignore rule with many double asterisks',
    () => ignores(`${'**/a/'.repeat(20)}b`, `${'a/'.repeat(100)}c`),
    'read',
  ],
  ['a search among combining marks', () => matcherOf('b', 'c')(unsortedMarks(TEXT)), 'read'],
  ['a size', () => bytesOf(`${filled(TEXT, '1')}!`), 'read'],
])('%s costs no more than its size', checkCost)
