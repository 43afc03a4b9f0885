import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { configPage } from './config.ts'
import { PAGES } from './pages.ts'

it.each(Object.entries(PAGES))('docs/reference/%s is up to date (regenerate it with `pnpm run docs`)', (name, page) => {
  expect(readFileSync(join(import.meta.dirname, '../../docs/reference', name), 'utf8')).toBe(page())
})

it('every key of service.json has a default and a description', () => {
  const rows = configPage().match(/^\| `.*$/gm) ?? []
  expect(rows.length).toBeGreaterThan(100)
  expect(rows.filter((row) => !/^\| `\w+` \| (`.+?`|unset).* \| .+\.\)? \|$/.test(row))).toEqual([])
})
