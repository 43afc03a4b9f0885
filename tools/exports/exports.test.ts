import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { exampleOf } from './exports.ts'

const ROOT = join(import.meta.dirname, '../..')
const packages = readdirSync(join(ROOT, 'packages')).filter((name) => !/^testkit|^README/.test(name))

/** No program imports these, so they have no example. */
const PARTS_OF_CORE = ['account-service', 'peer-kit', 'publishing', 'replica']

it('the README of each part of core says so, and describes its structure', () => {
  const wrong = PARTS_OF_CORE.filter((name) => {
    const readme = readFileSync(join(ROOT, 'packages', name, 'README.md'), 'utf8')
    return !readme.includes('a part of [`@cluster/core`]') || !readme.includes('\n## Structure\n')
  })
  expect(wrong).toEqual([])
})

it('the README of each other package begins with how to install it, and the example of its index.ts', () => {
  const wrong = packages.filter((name) => {
    if (PARTS_OF_CORE.includes(name)) return false
    const readme = readFileSync(join(ROOT, 'packages', name, 'README.md'), 'utf8')
    const example = exampleOf(readFileSync(join(ROOT, 'packages', name, 'src/index.ts'), 'utf8'))
    return !readme.includes(`npm install @cluster/${name}`) || !readme.includes(`\`\`\`js\n${example}\`\`\``)
  })
  expect(wrong).toEqual([])
})

it('each package lists its exports by name', () => {
  const vague = packages.filter((name) => {
    const index = readFileSync(join(ROOT, 'packages', name, 'src/index.ts'), 'utf8')
    return index.includes('export *')
  })
  expect(vague).toEqual([])
})
