import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pinOf } from '@cluster/interface'
import { guardVariables } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import pjson from '../package.json' with { type: 'json' }
import { startCluster } from './server.ts'
import { written } from './written.ts'

const APP = join(import.meta.dirname, '..')
const root = mkdtempSync(join(tmpdir(), 'ctl-bundle-'))
const bin = join(root, 'bin/ipfs-cluster-ctl.cjs')
const CID = 'QmStBdUWUN8jhRr6AA7aH6cqA3GGjABWnPfyKBSGe5X1w6'

beforeAll(() => {
  for (const name of ['bin', 'dist', 'package.json']) cpSync(join(APP, name), join(root, name), { recursive: true })
})
afterAll(() => rmSync(root, { recursive: true }))

/** A minimal environment, so that this process's variables cannot affect the program. */
const env = { ...guardVariables(), PATH: process.env.PATH, HOME: root, XDG_CACHE_HOME: join(root, 'cache') }
const start = (args: readonly string[]) => spawn(process.execPath, [bin, ...args], { cwd: root, env })

const run = (...args: string[]) => written(start(args))

describe('the bundled program', () => {
  it('does not include libp2p, zod, SOCKS or the importer, which would double the startup time', () => {
    const { sources }: { sources: string[] } = JSON.parse(readFileSync(join(root, 'dist/program.cjs.map'), 'utf8'))
    expect(sources.length).toBeGreaterThan(100)
    expect(sources.filter((source) => /node_modules\/(@?libp2p|@chainsafe|zod|socks)\b/.test(source))).toEqual([])
    // Its entries `disk` and `input` only list what to upload, and build no blocks.
    expect(sources.filter((source) => /packages\/importer\/(?!src\/(disk\/|add-input))/.test(source))).toEqual([])
  })

  // esbuild escapes strings, but not regular expressions.
  it('has only Latin-1 characters, so that V8 stores its source in one byte per character', () => {
    expect(readFileSync(join(root, 'dist/program.cjs'), 'utf8').match(/.{0,30}[\u0100-\uffff]/g)).toBeNull()
  })

  it('needs no other packages installed', async () => {
    const { host } = await startCluster()
    expect(await run('-l', host, 'version')).toEqual({ code: 0, stdout: '1.1.6\n', stderr: '' })
    const id = await run('-l', host, '--enc=json', 'id')
    expect(JSON.parse(id.stdout)).toMatchObject({ peername: 'one', version: '1.1.6' })
    writeFileSync(join(root, 'file'), 'content')
    expect(await run('-l', host, 'add', 'file')).toEqual({ code: 0, stdout: '', stderr: '' })
    expect(await run('-l', host, 'health', 'graph', '-f', 'g.dot')).toEqual({ code: 0, stdout: '', stderr: '' })
    expect(readFileSync(join(root, 'g.dot'), 'utf8')).toContain('C0 -> I0')
  })

  it('loads its SOCKS client from a separate file', async () => {
    await using proxy = createServer((socket) => socket.once('data', () => socket.end(Buffer.of(5, 0xff))))
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    const HTTPS_PROXY = `socks5://127.0.0.1:${(proxy.address() as AddressInfo).port}`
    const args = [bin, '-l', 'https://server.test', 'version']
    const { stdout, stderr } = await written(spawn(process.execPath, args, { cwd: root, env: { ...env, HTTPS_PROXY } }))
    expect(stdout + stderr).toContain('in HTTPS_PROXY: Received invalid Socks5 initial handshake')
  })

  it('fails if its last output does not fit on the disk', async () => {
    const { host } = await startCluster()
    const command = [process.execPath, bin, '-l', host, 'version']
    const child = spawn('sh', ['-c', 'ulimit -f 0; "$@" > out', 'sh', ...command], { cwd: root, env })
    expect(await written(child)).toMatchObject({ code: 1, stderr: expect.stringContaining('error writing output') })
  })

  it.each([
    ['another command', ['add', '-r']],
    ['a backup', ['save']],
  ])('has a code cache that V8 accepts for %s', async (_, command) => {
    const spy = join(root, 'spy.cjs')
    writeFileSync(
      spy,
      `const vm = require('node:vm')
      vm.Script = class extends vm.Script {
        constructor(...args) { super(...args); console.error('rejected:', this.cachedDataRejected) }
      }`,
    )
    const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --require ${spy}`
    const args = [...command, '--only-hash', 'bin']
    const child = spawn(join(APP, 'bin/ipfs-cluster-ctl'), args, { cwd: root, env: { ...env, NODE_OPTIONS } })
    expect(await written(child)).toMatchObject({ code: 0, stderr: 'rejected: false\n' })
  })

  it('starts regardless of the state of its code cache', async () => {
    const { host } = await startCluster()
    const cache = join(root, `dist/program.${process.arch}.cache`)
    for (const content of [
      '',
      'damaged',
      readFileSync(join(APP, `dist/program.${process.arch}.cache`)).subarray(0, 100_000),
    ]) {
      writeFileSync(cache, content)
      expect(await run('-l', host, 'version')).toEqual({ code: 0, stdout: '1.1.6\n', stderr: '' })
    }
    rmSync(cache)
  })

  it.each([
    [['--version'], 0, `ipfs-cluster-ctl version ${pjson.version}\n`, ''],
    [['-d', '-v'], 0, `ipfs-cluster-ctl version ${pjson.version}\n`, ''],
    [['peers', 'remove'], 3, '', "No help topic for 'remove'\n"],
    [['pin', 'ls', ''], 1, '', 'error parsing cid: invalid cid: cid too short\n'],
  ])('%o exits with %d', async (args, code, stdout, stderr) => {
    expect(await run(...args)).toEqual({ code, stdout, stderr })
  })

  it('exits with the code for an API error', async () => {
    const { host } = await startCluster()
    expect(await run('-l', host, 'pin', 'rm', CID)).toEqual({
      code: 2,
      stdout: 'An error occurred:\n  Code: 404\n  Message: pin is not part of the pinset\n',
      stderr: '',
    })
  })

  it('exits when the reader closes stdout during a listing', async () => {
    const { api, host } = await startCluster()
    const alphabet = '123456789ABCDEFGHJKLMNPQRSTUVWXYZ'
    for (const a of alphabet)
      for (const b of alphabet)
        for (const c of alphabet) {
          const cid = `${CID.slice(0, -3)}${a}${b}${c}`
          api.pinset.set(cid, pinOf(cid, { name: 'a pin of some length' }))
        }
    const child = start(['-l', host, 'pin', 'ls'])
    const [first] = await once(child.stdout, 'data')
    expect(String(first)).toMatch(/^Qm/)
    child.stdout.destroy()
    const [code] = await once(child, 'exit')
    expect(code).toBe(141)
  })
})
