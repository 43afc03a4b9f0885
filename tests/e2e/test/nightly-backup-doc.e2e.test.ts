import { once } from 'node:events'
import { mkdtemp, symlink } from 'node:fs/promises'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { needsUnprivileged, UNPRIVILEGED } from '@cluster/testkit'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { pageText } from '../src/pages.ts'
import type { Peer } from '../src/peer.ts'
import { blocksIn, CLEARED, inTerminal, stepsIn } from '../src/terminal.ts'

// The tests are consecutive nights of one user, and run in order.
let cluster: TestCluster
let peer: Peer
let home: string
let page: string

const commandsUnder = (heading: string): string[] =>
  blocksIn(page.split(/^## /m).find((section) => section.startsWith(heading)) ?? '', 'console')
    .flatMap(stepsIn)
    .map(({ command }) => command)

async function run(...commands: string[]): Promise<string> {
  const { code, stdout, stderr } = await inTerminal(home, ['export IPFS_CLUSTER_CONTEXT=backup', ...commands])
  expect(code, `${commands.join('\n')}\n${stdout}${stderr}`).toBe(0)
  return stdout
}

/** Runs the crontab's job in cron's environment. Returns what cron would mail. */
async function cron(): Promise<string> {
  const lines = blocksIn(page, 'crontab').join('').trim().split('\n')
  const job = lines.pop()?.replace(/^(\S+ ){5}/, '') ?? 'echo no job'
  const words = [...CLEARED, `HOME=${home}`, ...lines, '/bin/sh', '-c', job]
  const { stdout, stderr } = await runCommand('env', words, { cwd: home })
  return stdout + stderr
}

const versions = async (name = 'Documents') => (await peer.ctlOk('pin', 'versions', '-q', name)).trim().split('\n')

/** Runs the commands of a restore in a new directory, and returns the restored folder. */
async function restore(commands: readonly string[]): Promise<string> {
  const folder = await mkdtemp(join(home, 'restore-'))
  await run(`cd ${folder}`, ...commands)
  return join(folder, 'restored')
}

beforeAll(async () => {
  cluster = await TestCluster.create()
  home = cluster.folder
  peer = await cluster.addPeer()
  await cluster.startFixed()
  // The page does not quote its paths, and that of the checkout may have a space.
  await symlink(CTL, join(home, 'ipfs-cluster-ctl'))
  // With two versions instead of seven, the third night already releases one.
  page = (await pageText('nightly-backup'))
    .replaceAll('ctl save', 'ctl save --keep 2')
    .replaceAll('http://127.0.0.1:9094', peer.restUrl)
    .replaceAll('/usr/local/bin', home)
    .replaceAll('--at 2026-12-24', '--at 0d')
  await run(
    'mkdir Documents',
    'echo hidden > Documents/.hidden',
    'echo Monday > Documents/diary',
    'echo rent > Documents/Lease.pdf',
    'chmod 600 Documents/diary',
  )
  await run(...commandsUnder('1. Prepare'), ...commandsUnder('2. Back up'))
})
afterAll(() => cluster[Symbol.asyncDispose]())

it('good nights send no mail, and nothing holds the oldest version', async () => {
  const [oldest = ''] = await versions()
  for (const day of ['Tuesday', 'Wednesday']) {
    await run(`echo ${day} > Documents/diary`, 'touch -d @1000000000 Documents/diary')
    expect(await cron()).toBe('')
  }
  await expect.poll(() => peer.ctlOk('pin', 'ls'), { timeout: 20_000 }).not.toContain(oldest)
})

it.each([
  ['an unchanged folder', 'true', 'true', /^$/],
  ['an empty folder', 'mv Documents away; mkdir Documents', 'rmdir Documents; mv away Documents', /is empty/],
  ['a link', 'mv Documents away; ln -s away Documents', 'rm Documents; mv away Documents', /has no content/],
])('%s displaces no version', async (_, damage, repair, mail) => {
  const before = await versions()
  await run(damage)
  expect(await cron()).toMatch(mail)
  await run(repair)
  expect(await versions()).toEqual(before)
})

it('a restore has the hidden files, modes and times, and an older version its content', async () => {
  const folder = await restore(commandsUnder('4. Restore'))
  await run(`diff -r Documents ${folder}`, `diff -r Documents ${folder}/../christmas`)
  expect(await run(`stat -c '%a %Y' ${folder}/../diary`)).toBe('600 1000000000\n')
  expect(await peer.ctlOk('cat', `${(await versions())[1]}/diary`)).toContain('Tuesday')
})

it('a backup keeps the permissions that the umask would take, and other content does not', async () => {
  await run('mkdir -m 775 team', 'echo plan > team/plan', 'chmod 664 team/plan')
  const modes = await run(
    'umask 077',
    'ipfs-cluster-ctl get -o saved $(ipfs-cluster-ctl save team) > /dev/null',
    'ipfs-cluster-ctl get -o added $(ipfs-cluster-ctl add -r -Q --preserve-mode --preserve-mtime team) > /dev/null',
    'stat -c %a saved saved/plan added added/plan',
  )
  expect(modes).toBe('775\n664\n700\n600\n')
})

it('the cron line fits on a screen', async () => {
  const lines = blocksIn(await pageText('nightly-backup'), 'crontab')
    .join('')
    .split('\n')
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThanOrEqual(80)
})

it('a socket is named in the log, and is no failure', async () => {
  await using socket = createServer().listen(join(home, 'Documents/s'))
  await once(socket, 'listening')
  expect(await cron()).toBe('')
  expect(await run('cat save.log')).toContain('Documents/s: it is a socket')
})

it(
  'nights with unreadable entries store the rest, and keep the last complete version',
  needsUnprivileged(),
  async () => {
    const [complete] = await versions()
    await run('mkdir -m 0 Documents/lost+found', 'chmod 0 Documents/.hidden')
    for (const day of ['Thursday', 'Friday', 'Saturday']) {
      await run(`echo ${day} > Documents/diary`)
      const words = ['--host', peer.restUrl, 'save', join(home, 'Documents')]
      const { code, stderr } = await runCommand(CTL, words, { enter: UNPRIVILEGED })
      expect([code, stderr]).toEqual([6, expect.stringMatching(/\.hidden.*permission denied.*lost\+found/s)])
    }
    await run('rmdir Documents/lost+found', 'chmod 644 Documents/.hidden')
    expect(await peer.ctlOk('cat', 'Documents/diary')).toContain('Saturday')
    expect(await versions()).toEqual([expect.any(String), expect.any(String), complete, expect.any(String)])
    const { code, stderr } = await peer.ctl('get', 'Documents', '--missing', '-o', join(home, 'Documents'))
    expect([code, stderr]).toEqual([6, expect.stringContaining(`the last complete one is ${complete}`)])
  },
)

it('another folder of the same name does not become a version', async () => {
  await run('mkdir -p usb/Documents', 'echo other > usb/Documents/file')
  const { code, stderr } = await peer.ctl('save', join(home, 'usb/Documents'))
  expect([code, stderr]).toEqual([1, expect.stringContaining('already the name of the backup of')])
})

it('a folder whose versions have a name in another case starts no second backup unasked', async () => {
  await run('mkdir Photos', 'echo 1 > Photos/a', 'ipfs-cluster-ctl add -r --name photos --keep 7 Photos')
  const { code, stderr } = await peer.ctl('save', join(home, 'Photos'))
  expect([code, stderr]).toEqual([1, expect.stringContaining('continue them with --name photos')])
  await run('ipfs-cluster-ctl save --name photos Photos')
  expect(await versions('photos')).toHaveLength(2)
})

it('edits give the CID that the edited folder has, and concurrent ones are all applied', async () => {
  await run('mkdir -p site/sub', 'echo 1 > site/sub/old', `echo 2 > site/$(printf 'caf\\351')`, 'ln -s sub site/link')
  await run(
    'touch -d @5.25 site site/sub',
    'ipfs-cluster-ctl save site',
    'echo 3 | tee site/sub/a site/sub/b site/sub/c',
  )
  await Promise.all([
    ...['a', 'b', 'c'].map((name) => peer.ctlOk('files', 'add', join(home, 'site/sub', name), 'site/sub/')),
    peer.ctlOk('files', 'rm', 'site/sub/old'),
  ])
  const offline = 'ipfs-cluster-ctl --host /ip4/127.0.0.1/tcp/1 save --only-hash site'
  const cid = await run('rm site/sub/old', 'touch -d @5.25 site/sub', offline)
  expect((await versions('site'))[0]).toBe(cid.trim())
  expect((await peer.ctl('files', 'add', join(home, 'site/sub/a'), 'site/sub')).stderr).toContain('--force')
})

it('concurrent edits that wait all succeed, although each releases the version before it', async () => {
  const names = [...'abcdef']
  await run('mkdir inbox', `echo 1 | tee inbox/first ${names.join(' ')}`, 'ipfs-cluster-ctl save --keep 1 inbox')
  await Promise.all(names.map((name) => peer.ctlOk('files', 'add', '--wait', join(home, name), 'inbox/')))
  expect((await peer.ctlOk('ls', 'inbox')).trim().split('\n')).toHaveLength(names.length + 1)
})

it('an unreachable cluster is mailed, with the cause', async () => {
  await peer.stop()
  expect(await cron()).toContain('ECONNREFUSED')
})
