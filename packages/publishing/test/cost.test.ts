import { privacyOf } from '@cluster/interface'
import { type CostCase, checkCost, filled, nested } from '@cluster/testkit'
import { test } from 'vitest'
import { parseBlockedPath } from '../src/takedowns/blocked-paths.ts'
import { parseList } from '../src/takedowns/list-parser.ts'
import { PATH_MAX } from '../src/takedowns/paths.ts'

const [HEADER, LINE] = [63 << 10, (2 << 20) - 100]

const list = (text: string) => parseList([Buffer.from(text)], () => {})

test.each<CostCase>([
  ['a denylist header that is nested', () => list(`a: ${nested(HEADER, '[', ']')}\n---\n`), /not valid YAML/],
  ['a denylist header with a repeated key', () => list(`${filled(HEADER, 'a: 1\n')}---\n`), 'read'],
  ['a denylist header with many aliases', () => list(`a: &a b\nc: [${filled(HEADER, '*a,')}]\n---\n`), 'read'],
  ['a denylist rule with many hints', () => list(`/ipns/a.test ${filled(LINE, 'a:b ')}`), 'read'],
  ['a denylist rule with a long hash', () => list(`//${filled(PATH_MAX - 2, 'z')}`), /too long/],
  ['a denylist of carriage returns', () => list(`${filled(LINE / 4, '\r')}/ipns/a.test`), 'read'],
  ['a blocked path of slashes', () => parseBlockedPath(`/ipns/a.test${filled(PATH_MAX - 20, '/')}b`), 'read'],
  [
    'a path that is checked for secrets',
    () => privacyOf(`${filled(LINE / 2, '/')}${filled(LINE / 2, '.env')}`),
    'read',
  ],
])('%s costs no more than its size', checkCost)
