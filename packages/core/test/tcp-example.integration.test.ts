import { execFile } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'

test('the example over TCP keeps two replicas, also after a restart, and lets the process exit', async ({ signal }) => {
  const folder = await mkdtemp(join(tmpdir(), 'tcp-example-'))
  onTestFinished(() => rm(folder, { recursive: true }))
  const example = new URL('../examples/tcp.ts', import.meta.url)
  const program = `import { run } from '${example}'; await run(process.argv[1], console.log)`
  const args = ['--conditions=@cluster/source', '--input-type=module', '--eval', program, folder]
  for (const start of ['first start', 'second start'])
    expect((await promisify(execFile)(process.execPath, args, { signal })).stdout, start).toBe(
      'pinned on 2 of 3 peers\n',
    )
})
