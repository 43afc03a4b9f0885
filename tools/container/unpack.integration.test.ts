import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

/** Runs the image's installation step on archives that contain their own name. */
function install(archives: readonly string[], version = '') {
  const cwd = mkdtempSync(join(tmpdir(), 'unpack-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  for (const folder of ['dist', 'top', 'target']) mkdirSync(join(cwd, folder))
  for (const name of archives) {
    writeFileSync(join(cwd, 'top/name'), name)
    execFileSync('tar', ['-czf', `dist/ipfs-cluster-${name}.tar.gz`, 'top'], { cwd })
  }
  const args = [join(import.meta.dirname, 'unpack.sh'), 'dist', 'linux-x64', 'target', version]
  const { status, stderr } = spawnSync('sh', args, { cwd, encoding: 'utf8' })
  const file = join(cwd, 'target/name')
  return { status, stderr, installed: existsSync(file) ? readFileSync(file, 'utf8') : undefined }
}

it.each([
  [['1.0.0'], '', '1.0.0'],
  [['1.9.0', '1.10.0', '1.2.0'], '', '1.10.0'],
  [['2.0.0-rc.1', '2.0.0'], '', '2.0.0'],
  [['2.0.0-rc.1', '1.0.0'], '', '2.0.0-rc.1'],
  [['1.0.0', '1.1.0'], '1.0.0', '1.0.0'],
])('of the versions %j, with VERSION="%s", the image gets %s', (versions, version, chosen) => {
  const archives = [...versions.map((each) => `${each}-linux-x64`), '9.0.0-linux-arm64']
  expect(install(archives, version)).toEqual({ status: 0, stderr: '', installed: `${chosen}-linux-x64` })
})

it.each(['', '1.1.0'])('the build names the missing archive, with VERSION="%s"', (version) => {
  expect(install(['1.1.0-linux-arm64'], version)).toEqual({
    status: 1,
    stderr: expect.stringMatching(/no ipfs-cluster-.*-linux-x64\.tar\.gz\. Fix: run/),
  })
})

it('the build context has every script that the Dockerfile uses', () => {
  const read = (name: string) => readFileSync(join(import.meta.dirname, '../..', name), 'utf8')
  const scripts = read('Dockerfile').match(/tools\/[\w/.]+/g) ?? []
  expect(scripts).toContain('tools/container/unpack.sh')
  for (const script of scripts) expect(read('.dockerignore').split('\n')).toContain(`!${script}`)
})
