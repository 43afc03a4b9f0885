import { spawnSync } from 'node:child_process'
import { chmodSync, closeSync, mkdtempSync, openSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const SOURCE = join(import.meta.dirname, '../src/secret-output.ts')
const isRoot = process.getuid?.() === 0

/** Runs a program that prints the mode of its output, in place of a secret. */
function run(stdout: number | 'pipe', prelude = '') {
  const program = `import { fstatSync } from 'node:fs'; import { narrowStdout } from ${JSON.stringify(SOURCE)}
    ${prelude}; narrowStdout(); process.stdout.write((fstatSync(1).mode & 0o777).toString(8))`
  const args = ['--input-type=module', '--no-warnings', '-e', program]
  return spawnSync(process.execPath, args, { stdio: ['ignore', stdout, 'pipe'], encoding: 'utf8' })
}

function runToFile(mode: number, prelude?: string) {
  const folder = mkdtempSync(join(tmpdir(), 'output-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const path = join(folder, 'out')
  const file = openSync(path, 'w')
  chmodSync(path, mode)
  const { status, stderr } = run(file, prelude)
  closeSync(file)
  return { status, stderr, text: readFileSync(path, 'utf8') }
}

it('a file is narrowed before the first byte', () => {
  expect(runToFile(0o664)).toEqual({ status: 0, stderr: '', text: '600' })
})

it('a pipe and a device stay as they are', () => {
  const [device, before] = [openSync('/dev/null', 'w'), statSync('/dev/null').mode]
  onTestFinished(() => closeSync(device))
  // Without the right to change the device, an attempt fails the program, and harms nothing.
  const prelude = isRoot ? 'process.seteuid(61001)' : ''
  expect([run('pipe', prelude).status, run(device, prelude).status, statSync('/dev/null').mode]).toEqual([0, 0, before])
})

it("another user's file gets a secret only if it is private already", ({ skip }) => {
  skip(!isRoot, 'needs root')
  const prelude = 'process.seteuid(61001)'
  expect(runToFile(0o644, prelude)).toEqual({ status: 1, stderr: expect.stringContaining('"chmod 600"'), text: '' })
  expect(runToFile(0o600, prelude)).toMatchObject({ status: 0, text: '600' })
})
