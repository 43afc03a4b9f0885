import { readFileSync } from 'node:fs'
import { CONDITIONS } from '@cluster/health'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { summarize } from '../src/page/error-summary.ts'
import { MANUAL_TITLES, partsOf } from '../src/page/message-parts.ts'

test.each([
  ['Run `ctl recover`, or `doctor`.', ['Run ', 'ctl recover', ', or ', 'doctor', '.']],
  ['See docs/operations/failures.md#draining-a-peer.', ['See “Peer failures and maintenance” in the manual.']],
  ['Docs/reference/unknown.md has the details', ['the manual has the details']],
  ['cannot read site/docs/reference/a.md, nor "docs/reference/b.md"', undefined],
  ['it`s a name', undefined],
])('the message %j is shown without Markdown', (message, parts) => expect(partsOf(message)).toEqual(parts ?? [message]))

test('code that a summary cuts off is still code', () => {
  expect(partsOf(summarize(`run \`${'x'.repeat(300)}\``).summary)[1]).toMatch(/^x+…$/)
})

test('a message loses nothing but backticks', async () => {
  const plain = (text: string) => text.replaceAll('`', '')
  await fc.assert(
    fc.property(
      fc.string({ unit: fc.constantFrom(...'`a \n…') }),
      (text) => plain(partsOf(text).join('')) === plain(text),
    ),
  )
})

test('the fix of every health condition is free of Markdown, and names the page that it cites', () => {
  for (const { fix } of Object.values(CONDITIONS))
    expect(partsOf(fix).join('')).not.toMatch(/`|docs\/|(?<!” in )the manual/)
})

test.each(Object.entries(MANUAL_TITLES))('the title of %s is that of the manual', (page, title) => {
  const text = readFileSync(new URL(`../../../docs/${page}.md`, import.meta.url), 'utf8')
  expect(text.split('\n')[0]).toBe(`# ${title}`)
})
