import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pinOf } from '@cluster/interface'
import { guardVariables } from '@cluster/testkit'
import { buildGeneratedPlugin, installGeneratedPlugin, linkOclif } from '@cluster/testkit/plugin'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { startCluster } from './server.ts'
import { written } from './written.ts'

const APP = join(import.meta.dirname, '..')
const PLUGIN = join(APP, '../../examples/ctl-plugin-expiring')
const NAME = '@cluster/example-ctl-plugin-expiring'
const root = mkdtempSync(join(tmpdir(), 'ctl-plugins-'))
const bin = join(root, 'bin/ipfs-cluster-ctl.cjs')

beforeAll(() => {
  for (const name of ['bin', 'dist', 'package.json']) cpSync(join(APP, name), join(root, name), { recursive: true })
})
afterAll(() => rmSync(root, { recursive: true }))

const env = {
  ...guardVariables(),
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
    // Release 1.0.0 left this behind when its last plugin was uninstalled.
    mkdirSync(join(root, 'data'))
    writeFileSync(join(root, 'data/package.json'), '{"private":true}')
    const { code, stderr } = await run('plugins', 'install', PLUGIN)
    expect(code).toBe(0)
    expect(stderr).toContain(`installed ${NAME}: pin expiring\n`)
    expect((await run('plugins', 'ls')).stdout).toBe(`${NAME} 0.1.0: pin expiring\n`)
    const listed = JSON.parse((await run('plugins', 'ls', '--json')).stdout)
    expect(listed).toEqual({ name: NAME, version: '0.1.0', commands: ['pin expiring'] })
    expect(JSON.parse((await run('--json', 'plugins', 'inspect', NAME)).stdout)).toMatchObject([{ name: NAME }])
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
    const json = await run('pin', 'expiring', '--within=2h', '--json', '-l', host)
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
    mkdirSync(join(root, 'empty'))
    writeFileSync(join(root, 'empty/package.json'), '{"name":"empty","version":"1.0.0","oclif":{}}')
    const { code, stderr } = await run('plugins', 'install', 'empty')
    expect(code).toBe(1)
    expect(stderr).toContain('empty is not a usable plugin')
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

  it('matches the longest command, and its hooks run for built-in commands other than `plugins`', async () => {
    expect((await runHello('hello', 'world')).stdout).toContain('hello world!')
    expect((await runHello('commands')).stdout).toMatch(/^example hook /)
    expect((await runHello('plugins', 'ls')).stdout).toBe('cluster-plugin-hello 0.0.0: hello, hello world\n')
  })

  it('appears in the help, with its topic and required arguments', async () => {
    expect((await runHello('help')).stdout).toMatch(/hello +Say hello to the world and others/)
    expect((await runHello('hello', '--help')).stdout).toContain('$ ipfs-cluster-ctl hello PERSON -f <value>')
  })
})

describe('a generated plugin that calls the cluster', () => {
  const place = join(root, 'life')
  const project = join(place, 'project')
  const command = join(project, 'dist/commands/pin/count.js')
  let registry = {}
  const ctl = (...words: string[]) => {
    const own = { IPFS_CLUSTER_CTL_DATA_DIR: join(place, 'data'), ...registry }
    return written(spawn(process.execPath, [bin, ...words], { cwd: place, env: { ...env, ...own } }))
  }
  const succeeds = async (...words: string[]) => {
    const result = await ctl(...words)
    expect(result.code, result.stdout + result.stderr).toBe(0)
    return result
  }
  const count = async () => {
    const { api, host } = await startCluster()
    const cid = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'
    api.pinset.set(cid, pinOf(cid, { name: 'one' }))
    return (await succeeds('-l', host, 'pin', 'count', '-name', 'one')).stdout.trim().split('\n').at(-1)
  }
  /** Builds a version whose command prints `label`. Its top-level await needs a real `import()`. */
  const build = (version: string, label: string) => {
    buildGeneratedPlugin(project, version)
    writeFileSync(command, `await 0;${readFileSync(command, 'utf8').replace('pins:', `${label}:`)}`)
  }
  const pack = (...flags: string[]) =>
    execFileSync('npm', ['pack', '--silent', ...flags], { cwd: project, env, encoding: 'utf8' }).trim()

  beforeAll(() => {
    linkOclif(place)
    // The development dependency on the program, which installed copies cannot reach.
    mkdirSync(join(project, 'node_modules/@cluster'), { recursive: true })
    symlinkSync(root, join(project, 'node_modules/@cluster/ctl'))
  })

  it("is linked, keeps oclif's checks, and follows edits", async () => {
    build('1.0.0', 'linked')
    await succeeds('plugins', 'link', 'project')
    expect(await count()).toBe('linked: 1')
    expect(await ctl('pin', 'count')).toMatchObject({ code: 1, stdout: expect.stringContaining('required flag name') })
    build('1.0.0', 'edited')
    expect(await count()).toBe('edited: 1')
    await succeeds('plugins', 'uninstall', 'cluster-plugin-hello')
    expect(await ctl('pin', 'count')).toMatchObject({ code: 3 })
  })

  it('is packed with a manifest and installed, also again after an edit', async () => {
    for (const label of ['packed', 'repacked']) {
      build('1.0.0', label)
      const tarball = join(project, pack())
      expect(execFileSync('tar', ['-xOf', tarball, 'package/oclif.manifest.json'], { encoding: 'utf8' })).toContain(
        'pin:count',
      )
      await succeeds('plugins', 'install', tarball)
      expect(await count()).toBe(`${label}: 1`)
    }
  })

  it('is installed from its directory, also again after an edit', async () => {
    for (const label of ['copied', 'recopied']) {
      build('1.0.0', label)
      await succeeds('plugins', 'install', './project')
      expect(await count()).toBe(`${label}: 1`)
    }
  })

  it.each(['commands/pin/count.js', 'hooks/prerun/announce.js'])(
    'stays if %s of an upgrade is broken',
    async (file) => {
      build('1.1.0', 'broken')
      writeFileSync(join(project, 'dist', file), 'throw new Error("no luck")')
      expect(await ctl('plugins', 'install', './project')).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('is not a usable plugin, so nothing was changed: no luck'),
      })
      expect(await count()).toBe('recopied: 1')
    },
  )

  it('is upgraded from a registry, and stays if an upgrade is broken or missing', async () => {
    const versions: Record<string, unknown> = {}
    let latest = ''
    const server = createServer(({ url = '' }, response) => {
      response.setHeader('cache-control', 'no-store')
      if (url.endsWith('.tgz')) response.end(readFileSync(join(project, url)))
      else response.end(JSON.stringify({ name: 'cluster-plugin-hello', 'dist-tags': { latest }, versions }))
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    onTestFinished(() => void server.close())
    const address = server.address()
    if (address === null || typeof address === 'string') expect.unreachable()
    const url = `http://127.0.0.1:${address.port}`
    registry = { npm_config_registry: url, npm_config_offline: 'false', npm_config_prefer_online: 'true' }
    const publish = (version: string, ...flags: string[]) => {
      versions[version] = { name: 'cluster-plugin-hello', version, dist: { tarball: `${url}/${pack(...flags)}` } }
      latest = version
    }

    build('2.0.0', 'second')
    publish('2.0.0')
    await succeeds('plugins', 'install', 'cluster-plugin-hello')
    build('3.0.0', 'third')
    publish('3.0.0')
    await succeeds('plugins', 'update')
    expect(await count()).toBe('third: 1')

    build('4.0.0', 'fourth')
    writeFileSync(command, "import 'missing'")
    publish('4.0.0', '--ignore-scripts')
    expect(await ctl('plugins', 'update')).toMatchObject({ code: 1 })
    expect(await ctl('plugins', 'install', 'cluster-plugin-hello@9')).toMatchObject({ code: 1 })
    expect(await count()).toBe('third: 1')
    expect((await succeeds('plugins', 'inspect', 'cluster-plugin-hello')).stdout).toContain('version 3.0.0')
  })
})
