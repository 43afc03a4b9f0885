import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { needs } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { ROOT } from './commands.ts'

/** Returns the path of a program, or an empty string. */
const which = (name: string): string =>
  spawnSync('sh', ['-c', `command -v ${name}`], { encoding: 'utf8' }).stdout.trim()

it('the workflow is valid', needs('actionlint', which('actionlint') !== ''), () => {
  expect(spawnSync('actionlint', { cwd: ROOT, encoding: 'utf8' })).toMatchObject({ stdout: '', status: 0 })
})

it('.ci/run names all that it cannot install, and how to get it', needs('bash', which('bash') !== ''), () => {
  const home = mkdtempSync(join(tmpdir(), 'ci-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  symlinkSync(which('dirname'), join(home, 'dirname'))
  const { status, stderr } = spawnSync(which('bash'), ['.ci/run'], {
    cwd: ROOT,
    env: { HOME: home, PATH: home },
    encoding: 'utf8',
  })
  expect(stderr).toContain('npx: install Node')
  expect(stderr).toMatch(/chromium-headless-shell .*use Debian/)
  expect(stderr).toMatch(/etcd go helm .*install micromamba/)
  expect(status).toBe(1)
})
