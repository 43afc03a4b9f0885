import { spawnSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { needs } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'

const UNIT = join(import.meta.dirname, 'ipfs-cluster.service')
const analyze = (...args: string[]) => spawnSync('systemd-analyze', args, { encoding: 'utf8' })
const SYSTEMD = needs('systemd-analyze 250 or later', analyze('--help').stdout?.includes('--offline') === true)

it('the unit has an exposure of at most 2 out of 10', SYSTEMD, () => {
  const { status, stdout, stderr } = analyze('security', '--offline=true', '--threshold=20', UNIT)
  expect(status, stdout + stderr).toBe(0)
})

it.each([
  ['an uncaught exception', 'setImmediate(() => { throw new Error("injected") })'],
  ['an unhandled rejection', 'Promise.reject(new Error("injected"))'],
])('the unit restarts the peer after %s', (_, fault) => {
  const root = mkdtempSync(join(tmpdir(), 'crash-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  cpSync(join(import.meta.dirname, '../../apps/service/bin'), join(root, 'bin'), { recursive: true })
  mkdirSync(join(root, 'dist'))
  writeFileSync(join(root, 'dist/index.cjs'), `exports.main = () => new Promise(() => { ${fault} })`)
  const { status, stderr } = spawnSync(process.execPath, [join(root, 'bin/ipfs-cluster-service.cjs')], {
    encoding: 'utf8',
  })
  expect(status).toBe(70)
  expect(stderr).toMatch(/Error: injected\n +at /)
  expect(/^RestartPreventExitStatus=(.*)/m.exec(readFileSync(UNIT, 'utf8'))?.[1]?.split(' ')).not.toContain('70')
})
