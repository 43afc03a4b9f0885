import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chmod, chown, copyFile, mkdir, mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { needs } from '../../packages/testkit/src/index.ts'
import { layOut } from './archive.ts'
import { installNodes } from './platforms.ts'

const ROOT = join(import.meta.dirname, '../..')
const LIBC = [
  '/lib64/ld-linux-x86-64.so.2',
  ...['libc.so.6', 'libm.so.6', 'libdl.so.2', 'libpthread.so.0'].map((name) => `/lib/x86_64-linux-gnu/${name}`),
]
/** The uid that the container runs as. */
const USER = 1000

const missing = [
  ...(process.getuid?.() === 0 ? [] : ['root']),
  ...['/usr/bin/unshare', '/usr/sbin/chroot', '/usr/sbin/ip', ...LIBC].filter((file) => !existsSync(file)),
]
const REQUIREMENTS = needs(missing.join(', '), missing.length === 0)

describe('the archive, in a root file system with only libc and a shell', REQUIREMENTS, async () => {
  const root = await mkdtemp(join(tmpdir(), 'bare-'))
  afterAll(() => rm(root, { recursive: true, force: true }))
  const add = async (file: string, from = file) => {
    await mkdir(dirname(join(root, file)), { recursive: true })
    await copyFile(from, join(root, file))
  }
  /** Runs a program in the chroot, with loopback and /proc as in a container. */
  const start = (user: number, ...args: readonly string[]): ChildProcess => {
    const inside = `ip link set lo up && mount -t proc proc ${root}/proc && exec chroot --userspec=${user}:${user} ${root} "$@"`
    const alone = ['--mount', '--net', '--pid', '--fork', '--kill-child', 'sh', '-c', inside, 'sh']
    const env = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/bin', IPFS_CLUSTER_PATH: '/data/ipfs-cluster', HOME: '/' }
    return spawn('unshare', [...alone, ...args], { env, stdio: ['ignore', 'pipe', 'pipe'] })
  }
  const run = async (...args: readonly string[]) => {
    const child = start(0, ...args)
    const output = (async () => (await child.stdout?.setEncoding('utf8').toArray())?.join(''))()
    expect(await once(child, 'close')).toEqual([0, null])
    return output
  }

  beforeAll(async () => {
    installNodes(['linux-x64'])
    await layOut(ROOT, join(root, 'usr/local'), 'linux-x64')
    for (const file of [...LIBC, '/bin/sh']) await add(file)
    await mkdir(join(root, 'proc'))
    await chmod(root, 0o755)
  })

  it('contains all programs, which print the release version', async () => {
    const { version } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'))
    for (const name of ['ipfs-cluster-service', 'ipfs-cluster-ctl', 'ipfs-cluster-follow'])
      expect(await run(`/usr/local/bin/${name}`, '--version')).toBe(`${name} version ${version}\n`)
  })

  it('contains man pages and all licences', async () => {
    const manual = join(root, 'usr/local/share/man/man1/ipfs-cluster-ctl.1')
    if (existsSync('/usr/bin/man'))
      expect(execFileSync('man', ['--warnings', '-l', manual], { encoding: 'utf8' })).toContain('CLI for IPFS Cluster')
    const notices = await readFile(join(root, 'usr/local/THIRD-PARTY-NOTICES.txt'), 'utf8')
    for (const name of ['Node.js is licensed', 'libstdc++', 'classic-level', 'fastify', 'protons-runtime'])
      expect(notices).toContain(name)
  })

  it('runs a peer like the image does: unprivileged, configured by environment variables, until SIGTERM', async () => {
    await add('/usr/local/bin/entrypoint.sh', join(ROOT, 'tools/container/entrypoint.sh'))
    await mkdir(join(root, 'data/ipfs-cluster'), { recursive: true })
    await chown(join(root, 'data/ipfs-cluster'), USER, USER)
    const container = start(USER, '/bin/sh', '/usr/local/bin/entrypoint.sh')
    if (container.stderr === null) expect.unreachable()
    for await (const line of createInterface(container.stderr)) if (line.includes('READY')) break
    container.stderr.resume()
    const child = await readFile(`/proc/${container.pid}/task/${container.pid}/children`, 'utf8')
    process.kill(Number(child), 'SIGTERM')
    expect(await once(container, 'close')).toEqual([0, null])
    expect((await stat(join(root, 'data/ipfs-cluster/service.json'))).uid).toBe(USER)
  })
})
