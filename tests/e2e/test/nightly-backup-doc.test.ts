import { mkdtemp, readFile, symlink, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import { pageText } from '../src/pages.ts'
import type { Peer } from '../src/peer.ts'
import { blocksIn, inTerminal, stepsIn } from '../src/terminal.ts'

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
  const { code, stdout, stderr } = await inTerminal(home, commands)
  expect(code, `${commands.join('\n')}\n${stdout}${stderr}`).toBe(0)
  return stdout
}

/** Runs a line of the crontab with cron's shell and environment, and returns what cron would mail. */
async function cron(job: 'nightly-backup' | 'ipfs gc'): Promise<string> {
  const lines = blocksIn(page, 'crontab').join('').split('\n')
  const command = lines.find((line) => line.includes(job))?.replace(/^(\S+ ){5}/, '') ?? 'echo no such job'
  const words = ['-i', `HOME=${home}`, 'PATH=/usr/bin:/bin', '/bin/sh', '-c', command]
  const { stdout, stderr } = await runCommand('env', words, { cwd: home })
  return stdout + stderr
}

const versions = async () => (await peer.ctlOk('pin', 'versions', '-q', 'documents')).trim().split('\n')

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
    .replace('--keep 7', '--keep 2')
    .replaceAll('http://127.0.0.1:9094', peer.restUrl)
    .replaceAll('/usr/local/bin', home)
  await writeFile(join(home, 'nightly-backup'), blocksIn(page, 'bash')[0] ?? '')
  await run('mkdir Documents', 'echo hidden > Documents/.hidden', 'echo Monday > Documents/diary')
  await run(...commandsUnder('1. Prepare'), ...commandsUnder('2. Write'))
})
afterAll(async () => {
  await inTerminal(home, ['gpgconf --kill gpg-agent'])
  await cluster[Symbol.asyncDispose]()
})

it('good nights send no mail, and the oldest version is deleted from the disk', async () => {
  const [oldest = ''] = await versions()
  for (const day of ['Tuesday', 'Wednesday']) {
    await run(`echo ${day} > Documents/diary`)
    expect(await cron('nightly-backup')).toBe('')
  }
  // Only the upload's pin is left. Removing it stands in for the two days until it expires.
  await expect.poll(() => peer.ctlOk('pin', 'ls', oldest), { timeout: 20_000 }).toMatch(/Exp: \d/)
  await peer.ctlOk('pin', 'rm', '--no-status', oldest)
  await expect.poll(() => peer.ctlOk('status'), { timeout: 20_000 }).not.toContain(oldest)
  expect(await cron('ipfs gc')).toBe('')
  // A collection lists the blocks that it has deleted by their raw CIDs.
  const block = CID.createV1(raw.code, CID.parse(oldest).multihash)
  expect(await readFile(join(home, 'gc.log'), 'utf8')).toContain(block.toString())
})

it.each([
  ['an empty folder', 'mv Documents away; mkdir Documents', 'rmdir Documents; mv away Documents', 'is empty'],
  ['a failure before the end of the pipeline', 'mv .backup-key away', 'mv away .backup-key', 'upload failed'],
])('%s is mailed, and displaces no version', async (_, damage, repair, mail) => {
  const before = await versions()
  await run(damage)
  expect(await cron('nightly-backup')).toContain(mail)
  await run(repair)
  expect(await versions()).toEqual(before)
})

it('the latest and an older version are restored with their hidden files, but only with the key', async () => {
  const commands = commandsUnder('4. Restore')
  const folder = await restore(commands)
  await run(`diff -r Documents ${folder}`)
  const [, older] = await versions()
  // The downloads of the first restore are still there.
  await run(
    `cd ${dirname(folder)}`,
    'mv restored latest',
    ...commands.map((command) => command.replace(/^CID=.*/, `CID=${older}`)),
  )
  expect(await run(`cat ${folder}/diary ${folder}/.hidden`)).toBe('Tuesday\nhidden\n')
  const guess = await inTerminal(home, [`gpg --batch --passphrase wrong --decrypt ${folder}/../${older}.gpg`])
  expect(guess.stderr).toContain('decryption failed')
})

it('the variant without encryption includes hidden files, accepts a linked folder, and keeps a pin of it', async () => {
  await run('mv Documents disk', 'ln -s disk Documents')
  const [script = '', variant = ''] = blocksIn(page, 'bash')
  const changed = script.replace(/^upload\(\).*?^\}\n/ms, () => variant)
  await writeFile(join(home, 'nightly-backup'), changed)
  const cid = (await peer.ctlOk('add', '-r', '-Q', '--hidden', '--name', 'mine', join(home, 'disk'))).trim()
  expect([await cron('nightly-backup'), await cron('nightly-backup')]).toEqual(['', ''])
  expect(await peer.ctlOk('pin', 'ls', cid)).toMatch(/\| mine \|.*Exp: ∞/)
  const [, get = ''] = /Restore with `(.*?)`/.exec(page) ?? []
  await run(`diff -r Documents ${await restore([...commandsUnder('4. Restore').slice(0, 2), get])}`)
})

it('an unreachable cluster is mailed, with the cause', async () => {
  await peer.stop()
  expect(await cron('nightly-backup')).toContain('ECONNREFUSED')
})
