import { it } from 'vitest'
import { ROOT, sandbox } from './sandbox.ts'

const { at, run, smokeTest } = await sandbox()

// The installation includes a whole build, without a cache.
const timeout = 900_000

it('npm installs all programs from a git URL, and they can run a peer and add a file', { timeout }, async () => {
  await run('npm', 'install', '--global', `git+file://${ROOT}`)
  await smokeTest(at('global/bin'))
})
