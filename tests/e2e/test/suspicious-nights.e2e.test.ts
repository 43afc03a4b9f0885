import { mkdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, runCommand } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'

let cluster: TestCluster
let peer: Peer
const at = (...path: string[]) => join(cluster.folder, ...path)

beforeAll(async () => {
  cluster = await TestCluster.create()
  peer = await cluster.addPeer()
  await cluster.startFixed()
})
afterAll(() => cluster[Symbol.asyncDispose]())

async function folder(name: string, files: number): Promise<string> {
  await mkdir(at(name), { recursive: true })
  for (let n = 0; n < files; n++) await writeFile(at(name, `${n}`), `${name} ${n}`)
  return at(name)
}

const versions = async (name: string) => (await peer.ctlOk('pin', 'versions', '-q', name)).trim().split('\n')

it('a burst of runs leaves the last seven, and pin versions says why each is kept', async () => {
  const path = await folder('burst', 1)
  for (let n = 0; n < 8; n++) {
    await writeFile(at('burst', '0'), `night ${n}`)
    await peer.ctlOk('save', path)
  }
  // A burst at midnight in UTC would also leave the version of the day before.
  await expect
    .poll(async () => (await peer.ctlOk('pin', 'versions', 'burst')).match(/Kept: (last|no)/g))
    .toHaveLength(7)
  expect(await peer.ctlOk('pin', 'versions', 'burst')).toMatch(
    /^.*Keep: 7,7d,5w,14m \| Kept: last, daily, weekly, monthly\n/,
  )
  await peer.ctlOk('save', '--keep', '7', '--yes', path)
  expect(await peer.ctlOk('pin', 'versions', 'burst')).toMatch(/^.*Keep: 7 \| Kept: last\n/)
})

it('nights without most files exit with 6, and keep the good version until one is accepted', async () => {
  const path = await folder('srv', 1)
  await folder('srv/photos', 20)
  const good = (await peer.ctlOk('save', '--keep', '1', path)).trim()
  await rename(at('srv/photos'), at('unplugged'))
  for (const night of ['1', '2']) {
    await writeFile(at('srv/0'), night)
    const { code, stderr } = await peer.ctl('save', path)
    expect([code, stderr]).toEqual([6, expect.stringMatching(/1 of 21 files.*--accept/)])
  }
  await peer.ctlOk('get', good, '-o', at('restored'))
  expect(await readFile(at('restored/photos/19'), 'utf8')).toBe('srv/photos 19')
  const accepted = (await peer.ctlOk('save', '--accept', path)).trim()
  await expect.poll(() => versions('srv')).toEqual([accepted])
})

it('a stream that has shrunk to an error message exits with 6', async () => {
  const save = (command: string) =>
    runCommand('sh', ['-c', `${command} | "$@"`, 'sh', CTL, '--host', peer.restUrl, 'save', '--name', 'db', '-'])
  expect((await save('seq 10000')).code).toBe(0)
  expect(await save('echo cannot connect')).toMatchObject({ code: 6, stderr: expect.stringMatching(/of \d+ bytes/) })
})

it('a name refuses another folder until that takes over, but not a dump under a new file name', async () => {
  await peer.ctlOk('save', '--name', 'home', await folder('laptop', 2))
  const other = await folder('desktop', 2)
  expect(await peer.ctl('save', '--name', 'home', other)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/backup of .*laptop, not of .*desktop.*--take-over/),
  })
  await peer.ctlOk('save', '--name', 'home', '--take-over', other)
  expect((await peer.ctl('save', '--name', 'home', at('laptop'))).code).toBe(1)
  await writeFile(at('note'), 'no folder')
  expect((await peer.ctl('save', '--name', 'home', at('note'))).code).toBe(1)
  await peer.ctlOk('save', '--name', 'dump', at('desktop/0'))
  await rm(at('desktop/0'))
  await peer.ctlOk('save', '--name', 'dump', at('desktop/1'))
  expect([(await versions('home')).length, (await versions('dump')).length]).toEqual([2, 2])
})
