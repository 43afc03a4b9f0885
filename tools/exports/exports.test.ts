import { globSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import release1 from './1.0.0.json' with { type: 'json' }
import { exampleOf, exportsOf, sourceOf } from './exports.ts'
import firstRelease from './first-release.json' with { type: 'json' }

const ROOT = join(import.meta.dirname, '../..')
const packages = readdirSync(join(ROOT, 'packages')).filter((name) => name !== 'testkit' && name !== 'README.md')

describe.each([
  ['the first release', firstRelease],
  ['1.0.0', release1],
])('the exports of %s can still be imported', (_, release) => {
  it.each(Object.entries(release))('from %s', (specifier, { values, types }) => {
    const names = exportsOf(sourceOf(ROOT, specifier))
    const missing = [
      ...values.split(' ').filter((name) => name !== '' && names.get(name) !== 'value'),
      ...types.split(' ').filter((name) => name !== '' && !names.has(name)),
    ]
    expect(missing, 'keep exporting these names; move internal ones to deprecated.ts').toEqual([])
  })
})

it('docs/reference/deprecations.md lists every deprecated export', () => {
  const page = readFileSync(join(ROOT, 'docs/reference/deprecations.md'), 'utf8')
  const names = globSync('packages/*/src/**/*.ts', { cwd: ROOT }).flatMap((file) =>
    [...readFileSync(join(ROOT, file), 'utf8').matchAll(/@deprecated .* \*\/\n\s+(?:type )?(?:\w+ as )?(\w+),$/gm)].map(
      ([, name]) => name,
    ),
  )
  expect(names).toContain('PeerEdges')
  expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([])
})

it('the README of each package begins with how to install it, and the example of its index.ts', () => {
  const wrong = packages.filter((name) => {
    const readme = readFileSync(join(ROOT, 'packages', name, 'README.md'), 'utf8')
    const example = exampleOf(readFileSync(join(ROOT, 'packages', name, 'src/index.ts'), 'utf8'))
    return !readme.includes(`npm install @cluster/${name}`) || !readme.includes(`\`\`\`js\n${example}\`\`\``)
  })
  expect(wrong).toEqual([])
})

it('each package lists its exports by name', () => {
  const vague = packages.filter((name) => {
    const index = readFileSync(join(ROOT, 'packages', name, 'src/index.ts'), 'utf8')
    return index.replace("export * from './deprecated.ts'", '').includes('export *')
  })
  expect(vague).toEqual([])
})
