import { execFileSync, spawn } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pinOf } from '@cluster/interface'
import { installGeneratedPlugin } from '@cluster/testkit/plugin'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startCluster } from './server.ts'
import { written } from './written.ts'

const APP = join(import.meta.dirname, '..')
const PLUGIN = join(APP, '../../examples/ctl-plugin-expiring')
const NAME = '@cluster/example-ctl-plugin-expiring'
const root = mkdtempSync(join(tmpdir(), 'ctl-plugins-'))
const bin = join(root, 'bin/ipfs-cluster-ctl.cjs')

beforeAll(() => {
  execFileSync(process.execPath, ['build.ts', join(root, 'dist')], { cwd: APP })
  for (const name of ['bin', 'package.json']) cpSync(join(APP, name), join(root, name), { recursive: true })
}, 120_000)
afterAll(() => rmSync(root, { recursive: true }))

const env = {
  PATH: process.env.PATH,
  HOME: root,
  IPFS_CLUSTER_CTL_DATA_DIR: join(root, 'data'),
  npm_config_offline: 'true',
}

const run = (...words: string[]) => written(spawn(process.execPath, [bin, ...words], { cwd: root, env }))

const HOUR = 3_600_000
const inHours = (hours: number): bigint => BigInt(Date.now() + hours * HOUR) * 1_000_000n

describe('a plugin', () => {
  it('is unknown before it is installed', async () => {
    expect(await run('pin', 'expiring')).toMatchObject({ code: 3, stdout: '' })
    expect(await run('plugins', 'ls')).toEqual({ code: 0, stdout: '', stderr: '' })
  })

  it('is installed with its commands', async () => {
    const { code, stderr } = await run('plugins', 'install', PLUGIN)
    expect(code).toBe(0)
    expect(stderr).toContain(`installed ${NAME}: pin expiring\n`)
    expect((await run('plugins', 'ls')).stdout).toBe(`${NAME} 0.1.0: pin expiring\n`)
  })

  it("can use the program's connection, client and output", async () => {
    const { api, host } = await startCluster()
    for (const [cid, name, hours] of [
      ['QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6', 'second', 20],
      ['QmQGDNoLzizBoWMmpMRvocNCbkUAQo5zSAzZmcrSwEWiNu', 'first', 1],
      ['QmaRBkAqVsxHs1MnLUBeD7onrWyNnKYctSpBh4mkau5PFg', 'later', 30],
    ] as const)
      api.pinset.set(cid, pinOf(cid, { name, expireAt: inHours(hours) }))
    api.pinset.set('never', pinOf('never'))
    const text = await run('--host', host, 'pin', 'expiring')
    expect(text).toMatchObject({ code: 0, stderr: '' })
    expect(text.stdout.split('\n').map((line) => line.split(' | ')[1])).toEqual(['first', 'second', undefined])
    const json = await run('pin', 'expiring', '--within=2h', '--enc=json', '-l', host)
    expect(JSON.parse(json.stdout)).toMatchObject({ name: 'first' })
    expect(await run('pin', 'expiring', '--within', 'soon')).toMatchObject({
      code: 1,
      stderr: 'error parsing within: soon is not a valid duration\n',
    })
    expect(await run('--host', '/ip4/127.0.0.1/tcp/1', 'pin', 'expiring')).toMatchObject({ code: 1 })
  })

  it('is in help and completion', async () => {
    expect((await run('help', 'pin')).stdout).toContain('expiring  List pins that expire soon')
    expect((await run('pin', 'expiring', '-h')).stdout).toContain(
      '--within value  Time window, such as 30m or 24h (default: "24h")',
    )
    expect((await run('completion', 'bash')).stdout).toContain("'pin expiring')")
  })

  it('is gone when it is uninstalled', async () => {
    expect(await run('plugins', 'uninstall', NAME)).toMatchObject({ code: 0 })
    expect(await run('pin', 'expiring')).toMatchObject({ code: 3 })
    expect(await run('plugins', 'uninstall', NAME)).toMatchObject({ code: 1 })
  })

  it('is rejected if it has no commands', async () => {
    const { code, stderr } = await run('plugins', 'install', join(APP, '../../examples/rest-api'))
    expect(code).toBe(1)
    expect(stderr).toMatch(/is not a usable plugin|npm exited with/)
    expect((await run('plugins', 'ls')).stdout).toBe('')
  })
})

describe('a plugin as oclif generates it', () => {
  const runHello = (...words: string[]) => {
    const data = { IPFS_CLUSTER_CTL_DATA_DIR: join(root, 'generated') }
    return written(spawn(process.execPath, [bin, ...words], { cwd: root, env: { ...env, ...data } }))
  }
  beforeAll(() => installGeneratedPlugin(join(root, 'generated')))

  it('runs with its arguments, flags and hooks', async () => {
    expect(await runHello('hello', 'friend', '--from', 'oclif')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^example hook running .*\nhello friend from oclif!/),
      stderr: '',
    })
    expect(await runHello('hello')).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/^error: Missing 1 required arg:\nperson/),
    })
  })

  it('matches the longest command, and its hooks run for all commands', async () => {
    expect((await runHello('hello', 'world')).stdout).toContain('hello world!')
    expect((await runHello('plugins', 'ls')).stdout).toMatch(
      /^example hook .*\ncluster-plugin-hello 0\.0\.0: hello, hello world\n$/,
    )
  })

  it('appears in the help, with its topic and required arguments', async () => {
    expect((await runHello('help')).stdout).toContain('hello       Say hello to the world and others')
    expect((await runHello('hello', '--help')).stdout).toContain('$ ipfs-cluster-ctl hello PERSON -f <value>')
  })
})
