import { execFile } from 'node:child_process'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { FakeKubo } from '../../packages/testkit/src/index.ts'
import { exampleOf } from './exports.ts'

const PACKAGES = join(import.meta.dirname, '../../packages')

/**
 * Runs example code as a module inside the package's directory, so that its imports resolve as they do for a user of
 * the package.
 */
async function run(program: string, cwd: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'example-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  await using kubo = await FakeKubo.start()
  const flags = ['--conditions=@cluster/source', '--disable-warning=ExperimentalWarning', '--input-type=module']
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, '--eval', program], {
    cwd,
    env: { ...process.env, FOLDER: folder, KUBO: kubo.api },
  })
  return stdout
}

describe('the example at the top of index.ts prints what its comments say', async () => {
  const packages = (await readdir(PACKAGES)).filter((name) => name !== 'testkit')
  it.each(packages)('in @cluster/%s', async (name) => {
    const program = exampleOf(await readFile(join(PACKAGES, name, 'src/index.ts'), 'utf8'))
    const promised = [...program.matchAll(/console\.log\(.*\) \/\/ (.*)$/gm)].map(([, text]) => text)
    expect(promised).not.toEqual([])
    expect((await run(program, join(PACKAGES, name))).trimEnd().split('\n')).toEqual(promised)
  })
})
