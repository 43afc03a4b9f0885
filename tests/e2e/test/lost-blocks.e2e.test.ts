import { mkdir, readdir, readFile, rm, truncate, utimes, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { SeededRandom } from '@cluster/testkit'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { flipBit, storedBlocks, walk } from '../src/stored-blocks.ts'

const EIGHT_DAYS_LATER = `--import=data:text/javascript,Date.now=(now=>()=>now()+${8 * 86_400_000})(Date.now)`
const random = new SeededRandom(1)
let cluster: TestCluster
let peer: Peer

beforeAll(async () => {
  cluster = await TestCluster.create()
  peer = await cluster.addPeer()
  await cluster.startFixed()
})
afterAll(() => cluster[Symbol.asyncDispose]())

/** A folder that is large enough for an incremental upload. */
async function newFolder(name: string): Promise<string> {
  const folder = join(cluster.folder, name)
  await mkdir(folder)
  for (const file of ['a', 'b']) await writeFile(join(folder, file), random.bytes(700_000))
  return folder
}

async function upload(command: readonly string[], folder: string, nodeOption = ''): Promise<string> {
  const env = {
    XDG_CACHE_HOME: join(cluster.folder, 'cache'),
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} ${nodeOption}`,
  }
  const args = ['--host', peer.restUrl, ...command, '--wait', '-Q', folder]
  const { code, stdout, stderr } = await runCommand(peer.programs.ctl, args, { env })
  expect(code, stderr).toBe(0)
  return stdout.trim()
}

async function expectRestored(cid: string, folder: string): Promise<void> {
  await peer.ctlOk('get', '-o', `${folder}.restored`, cid)
  for (const file of await readdir(folder))
    expect((await readFile(join(`${folder}.restored`, file))).equals(await readFile(join(folder, file)))).toBe(true)
}

/** Each start begins a pack. */
async function restart(): Promise<void> {
  await peer.stop()
  peer.start()
  await peer.ready()
}

async function newestPack(): Promise<string> {
  const folder = join(peer.setup.folder, 'ipfs/repo/packs')
  const names = (await readdir(folder)).filter((name) => name.endsWith('.pack'))
  return join(folder, names.sort().at(-1) ?? '')
}

it('`save` repairs an unchanged file whose only copy has been damaged unnoticed, after seven days', async () => {
  const folder = await newFolder('rotten')
  const root = await upload(['save'], folder)
  await flipBit({ peer }, [...walk(await storedBlocks({ peer }), root)].at(-1) ?? '', random)
  await expectRestored(await upload(['save'], folder, EIGHT_DAYS_LATER), folder)
})

it.each([
  ['a changed `save`', 'deleted', ['save'], (pack: string) => rm(pack)],
  ['an unchanged `save`', 'truncated', ['save'], (pack: string) => truncate(pack, 300_000)],
  ['`add`', 'deleted', ['add', '-r'], (pack: string) => rm(pack)],
])('%s stores the leaves of a %s pack again', async (what, _, command, damage) => {
  await restart()
  const folder = await newFolder(what.replaceAll(/\W/g, ''))
  await upload(command, folder)
  const leaves = await newestPack()
  // New times give the files new parents, which go into another pack than their leaves. With whole seconds,
  // the files would be too recent for the cache.
  await restart()
  for (const file of await readdir(folder)) await utimes(join(folder, file), 5.5, 5.5)
  await upload(command, folder)
  await damage(leaves)
  if (what === 'a changed `save`') await writeFile(join(folder, 'new'), 'new')
  await expectRestored(await upload(command, folder), folder)
})
