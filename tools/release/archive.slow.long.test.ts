import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { chown, copyFile, mkdir, mkdtemp, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { createInterface } from 'node:readline'
import { needs } from '@cluster/testkit'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'

const ROOT = join(import.meta.dirname, '../..')
const OTHER_FILES = [
  'bin/ipfs-cluster-other',
  'etc/ipfs-cluster/identity.json',
  'share/man/man1/ipfs-cluster-other.1',
  'src/ipfs-cluster-2.0.0-linux-x64/README.md',
  'var/ipfs-cluster/raft/wal/1',
  'var/ipfs-cluster.backup',
]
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

const { version } = JSON.parse(await readFile(join(ROOT, 'package.json'), 'utf8'))
const folder = await mkdtemp(join(tmpdir(), 'archive-'))
const unpacked = join(folder, `ipfs-cluster-${version}-linux-x64`)

beforeAll(() => {
  const layOut = [process.execPath, join(import.meta.dirname, 'lay-out.ts'), unpacked]
  execFileSync('sh', ['-c', 'umask 077 && exec "$@"', 'sh', ...layOut])
})
afterAll(() => rm(folder, { recursive: true, force: true }))

it('every user can read the files and enter the directories, whatever the umask of the build', () => {
  const others = [unpacked, '!', '-perm', '755', '!', '(', '-type', 'f', '-perm', '644', ')']
  expect(execFileSync('find', others, { encoding: 'utf8' })).toBe('')
})

it('the documented commands remove everything that the archive installed, and nothing else', async () => {
  const prefix = join(folder, 'prefix')
  for (const file of OTHER_FILES) {
    await mkdir(dirname(join(prefix, file)), { recursive: true })
    await writeFile(join(prefix, file), '')
  }
  const page = await readFile(join(ROOT, 'docs/operations/installing.md'), 'utf8')
  const runCommandsAfter = (words: string) => {
    const [, script = ''] = /```sh\n(.*?)```/s.exec(page.slice(page.indexOf(words))) ?? []
    const local = script.replaceAll('sudo ', '').replaceAll('/usr/local', '"$PREFIX"')
    expect(local, 'only the temporary prefix is touched').not.toMatch(/\s[/~]|\.\./)
    execFileSync('sh', ['-ec', local.replace('VERSION', version)], {
      cwd: folder,
      env: { PATH: process.env.PATH, PREFIX: prefix },
    })
  }
  const files = async () =>
    (await readdir(prefix, { recursive: true, withFileTypes: true }))
      .filter((entry) => !entry.isDirectory())
      .map(({ parentPath, name }) => relative(prefix, join(parentPath, name)))
      .sort()

  runCommandsAfter('completions for everybody')
  expect(await files()).toContain('bin/ipfs-cluster-service')
  runCommandsAfter('**Remove** them')
  expect(await files()).toEqual(OTHER_FILES.toSorted())
})

describe('the archive, in a root file system with only libc and a shell', REQUIREMENTS, () => {
  const root = join(folder, 'root')
  const add = async (file: string, from = file) => {
    await mkdir(dirname(join(root, file)), { recursive: true })
    await copyFile(from, join(root, file))
  }
  /** Runs a program in the chroot, with loopback and /proc as in a container. */
  const start = (user: number, ...args: readonly string[]): ChildProcess => {
    const inside = `ip link set lo up && mount -t proc proc "$0/proc" && exec chroot --userspec=${user}:${user} "$0" "$@"`
    const alone = ['--mount', '--net', '--pid', '--fork', '--kill-child', 'sh', '-c', inside, root]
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
    for (const file of [...LIBC, '/bin/sh']) await add(file)
    await add('/usr/local/bin/entrypoint.sh', join(ROOT, 'tools/container/entrypoint.sh'))
    for (const path of ['proc', 'data/ipfs-cluster']) await mkdir(join(root, path), { recursive: true })
    execFileSync('chmod', ['-R', 'a+rX', root])
    // Hard links keep the modes of the archive, and save copying Node.
    execFileSync('cp', ['-al', `${unpacked}/.`, join(root, 'usr/local')])
  })

  it('contains all programs, which print the release version', async () => {
    for (const name of ['ipfs-cluster-service', 'ipfs-cluster-ctl', 'ipfs-cluster-follow'])
      expect(await run(`/usr/local/bin/${name}`, '--version')).toBe(`${name} version ${version}\n`)
  })

  it('contains man pages and all licences', async () => {
    const manual = join(root, 'usr/local/share/man/man1/ipfs-cluster-ctl.1')
    if (existsSync('/usr/bin/man'))
      expect(execFileSync('man', ['--warnings', '-l', manual], { encoding: 'utf8' })).toContain('CLI for IPFS Cluster')
    const notices = await readFile(join(root, 'usr/local/THIRD-PARTY-NOTICES.txt'), 'utf8')
    for (const name of [
      'Node.js is licensed',
      'libstdc++',
      'LevelDB Authors',
      'koffi',
      'fastify',
      'Grant of Patent License',
    ])
      expect(notices).toContain(name)
  })

  it('contains the native module that notifies systemd', async () => {
    const home = '/usr/local/lib/ipfs-cluster'
    const script = `for lib in ${home}/lib/*; do export LD_LIBRARY_PATH=$lib:$LD_LIBRARY_PATH; done; cd ${home}/apps/service/dist; exec ${home}/bin/node -p "$0"`
    const call = "require('koffi').load(null).func('int getpid()')() === process.pid"
    expect(await run('/bin/sh', '-c', script, call)).toBe('true\n')
  })

  it('runs a peer like the image does: unprivileged, configured by environment variables, until SIGTERM', async () => {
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
