import { chownSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { NEEDS_ROOT } from '@cluster/testkit'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { main as follow } from '../src/follow/program.ts'
import { lockPeer } from '../src/lock-peer.ts'
import { main as service } from '../src/program.ts'
import { temporaryFolder } from './folder.ts'

const USER = 1234

/** A directory of `owner`, with a file of the given owner at each path. */
function folderWith(owner: number, files: Readonly<Record<string, number>> = {}): string {
  const folder = temporaryFolder()
  chownSync(folder, owner, owner)
  for (const [name, uid] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), '')
    chownSync(join(folder, name), uid, uid)
  }
  return folder
}

const contentOf = (folder: string) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => [name, statSync(join(folder, name)).uid])

async function run(main: typeof service, folder: string, line: string) {
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  const stdout = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
  const onExit = process.listeners('exit')
  onTestFinished(() => {
    for (const spy of [stdout, stderr]) spy.mockRestore()
    for (const listener of process.listeners('exit')) if (!onExit.includes(listener)) process.off('exit', listener)
  })
  const code = await main(['--config', folder, ...line.split(' ')])
  return { code, stderr: stderr.mock.calls.map(([text]) => text).join('') }
}

const REFUSED = { code: 2, stderr: expect.stringContaining(`sudo -u '#${USER}'`) }

describe('root', NEEDS_ROOT, () => {
  it.each([
    'init -f',
    'daemon',
    'reset -f',
    'state import -f',
    'state export',
    'state cleanup -f',
    'state recover -f',
    'state verify',
    'state crdt info',
  ])("cannot run `%s` on another user's peer", async (line) => {
    const folder = folderWith(USER, { 'identity.json': USER, 'service.json': USER })
    const before = contentOf(folder)
    expect(await run(service, folder, line)).toEqual(REFUSED)
    expect(contentOf(folder)).toEqual(before)
  })

  it("cannot create a peer or a follower in another user's home", async () => {
    const home = folderWith(USER)
    expect(await run(service, join(home, '.ipfs-cluster'), 'init')).toEqual(REFUSED)
    expect(await run(follow, home, 'x init http://127.0.0.1:1/template.json')).toMatchObject({ code: 2 })
    expect(contentOf(home)).toEqual([])
  })

  it.each(['raft', 'crdt'])("cannot lock another user's %s peer on a volume of root's", async (mode) => {
    const folder = folderWith(0, { 'identity.json': 0, [`${mode}/state/CURRENT`]: USER })
    await expect(lockPeer({ folder, env: {} })).rejects.toThrow(`belongs to user ${USER}`)
  })

  it.each([
    ['a peer that it has created', { 'identity.json': 0 }, {}],
    ['a peer that it runs', { 'identity.json': USER, 'raft/state/CURRENT': 0 }, {}],
    ["a pod's volume", {}, { KUBERNETES_SERVICE_HOST: '10.0.0.1' }],
  ])("can lock %s in another user's directory", async (_, files, env) => {
    const folder = folderWith(USER, files)
    const lock = await lockPeer({ folder, env })
    expect(readdirSync(folder)).toContain('cluster.lock')
    lock.release()
  })
})
