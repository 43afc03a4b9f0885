import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'

const path = fileURLToPath(new URL('../examples/replicated-map.ts', import.meta.url))

test('the example of the README runs as written', async () => {
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ['--conditions=@cluster/source', path])
  expect(stderr).toBe('')
  expect(stdout).toBe('replaced red\ncolour is blue\nreplaced blue\neverywhere green, green\n')
  const readme = await readFile(new URL('../README.md', import.meta.url), 'utf8')
  expect(readme).toContain(await readFile(path, 'utf8'))
})

test('the example over TCP replicates to all nodes, and then lets the process exit', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'raft-example-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const example = new URL('../examples/tcp.ts', import.meta.url)
  const program = `import { run } from '${example}'; await run(process.argv[1], console.log)`
  const args = ['--conditions=@cluster/source', '--input-type=module', '--eval', program, folder]
  expect((await promisify(execFile)(process.execPath, args)).stdout).toBe('highest: 5, 5, 5\n')
  expect(await readFile(new URL('../README.md', import.meta.url), 'utf8')).toContain(await readFile(example, 'utf8'))
})
