import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { ignoresOf } from '../src/ignore-rules.ts'

function ignoredBy(content: Buffer): readonly string[] {
  const folder = mkdtempSync(join(tmpdir(), 'rules-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'rules'), content)
  return ['secret', 'a.log', 'page'].filter(ignoresOf(join(folder, 'rules'), []))
}

it.each([
  ['UTF-16', Buffer.from('\ufeffsecret\r\n*.log\r\n', 'utf16le')],
  ['CR line ends', Buffer.from('secret\r*.log\r')],
  ['a CR inside a rule', Buffer.from('secre[\rt]\n*.log\n')],
  ['a comment in Latin-1', Buffer.from('# privé\nsecret\n*.log\n', 'latin1')],
])('reads ignore rules with %s', (_, content) => {
  expect(ignoredBy(content)).toEqual(['secret', 'a.log'])
})

it.each([
  ['Latin-1', Buffer.from('privé\n', 'latin1')],
  ['appended UTF-16', Buffer.from('secret\r\n', 'utf16le')],
])('refuses a rule in %s, which would match nothing', (_, rule) => {
  expect(() => ignoredBy(Buffer.concat([Buffer.from('*.log\n'), rule]))).toThrow('line 2 is not UTF-8')
})
