import { describe, expect, it } from 'vitest'
import { anchorsOf, brokenReferences } from './references.ts'

const PAGE = '# The page\n\n## How it begins\n\n```\n## no heading\n```\n'
const files = [
  'docs/page.md',
  'packages/one/src/core/work.ts',
  'packages/one/src/core/view.tsx',
  'packages/one/docs/format.md',
]
const faultsOf = (file: string, text: string): string[] =>
  brokenReferences(new Map([['docs/page.md', PAGE], [file, text] as const]), [...files, file])

describe('a link in a document', () => {
  it.each([
    'page.md',
    'page.md#how-it-begins',
    '../packages/one',
    '../packages/one/',
    '#own',
    'https://a.example/b.md',
  ])('resolves: %s', (target) => {
    expect(faultsOf('docs/other.md', `## Own\n\n[text](${target})`)).toEqual([])
  })

  it.each([
    ['gone.md', 'there is no such file'],
    ['../docs/gone.md#how-it-begins', 'there is no such file'],
    ['page.md#gone', 'there is no such heading'],
    ['page.md#no-heading', 'there is no such heading'],
    ['#gone', 'there is no such heading'],
  ])('is broken: %s', (target, fault) => {
    expect(faultsOf('docs/other.md', `[text](${target})`)).toEqual([`docs/other.md: (${target}): ${fault}`])
  })
})

describe('a file mentioned in a comment', () => {
  it.each([
    'docs/page.md',
    'docs/page.md#how-it-begins',
    'packages/one/docs/format.md',
    'core/view.tsx',
    'core/work.ts',
    '../../docs/format.md',
  ])('exists: %s', (name) => {
    expect(faultsOf('packages/one/src/core/other.ts', `/** As ${name} says. */`)).toEqual([])
  })

  it.each([
    ['docs/gone.md', 'there is no such file'],
    ['docs/format.md', 'there is no such file'],
    ['core/gone.tsx', 'there is no such file'],
    ['wire.md', 'there is no such file'],
    ['core/gone.ts', 'there is no such file'],
    ['docs/page.md#gone', 'there is no such heading'],
    ['docs/page.md 4', 'name the heading instead of a number'],
  ])('is reported as broken: %s', (name, fault) => {
    const file = 'packages/one/src/core/other.ts'
    expect(faultsOf(file, `const a = 1 // (${name})`)).toEqual([`${file}: ${name}: ${fault}`])
    expect(faultsOf(file, `/**\n * See ${name}.\n */`)).toEqual([`${file}: ${name}: ${fault}`])
  })

  it('is ignored outside comments', () => {
    expect(faultsOf('packages/one/src/core/other.ts', "write('gone.md')")).toEqual([])
  })
})

it.each(['// As before (S7).', '/** Waits (C5, C8). */', "it('R2: works')"])(
  'rejects an unexplained item number: %s',
  (text) => {
    expect(faultsOf('packages/one/src/a.ts', text)).toMatchObject([
      expect.stringContaining('say what the number stands for'),
    ])
  },
)

it('generates the same heading anchors as GitHub', () => {
  const document = '# `state` export, as in [Go](go.md)\n## Why?\n## Why?\n### service.json\n### Ein Öl_1'
  expect(anchorsOf(document)).toEqual(['state-export-as-in-go', 'why', 'why-1', 'servicejson', 'ein-öl_1'])
})
