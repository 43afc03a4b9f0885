import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { FakeKubo } from '../../packages/testkit/src/index.ts'
import { exampleOf } from './exports.ts'
import { PACKAGES, runExample, scratchFolder } from './run-example.ts'

describe('the example at the top of index.ts prints what its comments say, also when it is run again', async () => {
  const packages = (await readdir(PACKAGES)).filter((name) => name !== 'testkit')
  it.concurrent.each(packages)('in @cluster/%s', async (name) => {
    const program = exampleOf(await readFile(join(PACKAGES, name, 'src/index.ts'), 'utf8'))
    const promised = [...program.matchAll(/console\.log\(.*\) \/\/ (.*)$/gm)].map(([, text]) => text)
    expect(promised).not.toEqual([])
    await using folder = await scratchFolder()
    await using kubo = await FakeKubo.start()
    const run = () => runExample(name, program, folder.path, { KUBO: kubo.api })
    expect(await run()).toEqual(promised)
    const hasLeftFiles = (await readdir(folder.path)).length > 0
    if (hasLeftFiles) expect(await run()).toEqual(promised)
  })
})
