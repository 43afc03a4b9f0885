import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { exampleOf } from './exports.ts'

const ROOT = join(import.meta.dirname, '../..')
const packages = readdirSync(join(ROOT, 'packages')).filter((name) => !/^testkit|^README/.test(name))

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
    return index.includes('export *')
  })
  expect(vague).toEqual([])
})
