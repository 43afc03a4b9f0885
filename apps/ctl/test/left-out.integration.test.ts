import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { needs } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { LiveSources } from '../src/add/live-sources.ts'

const below = (folder: string, paths: readonly string[]) => paths.map((path) => `${folder}/${path}`)
// The layouts that release 1.3.0 leaves.
const REPO = ['CURRENT', '000003.log', 'packs/ID', 'packs/00000001.pack']
const NODE = ['key', ...below('repo', REPO)]
const RAFT = ['pinned/CURRENT', 'state/CURRENT', 'wal/000000000001.wal', 'cluster.json']
const CRDT = ['pinned/CURRENT', 'state/CURRENT', 'dag/CURRENT']
const CONFIG = ['service.json', 'service.schema.json', 'identity.json', 'peerstore']
const PEER = [
  ...CONFIG,
  'raft.format',
  'raft.start',
  'raft.admissions',
  'identity.json.old.0',
  ...below('webhooks', ['CURRENT', 'LOCK', 'LOG', 'MANIFEST-000002', '000003.log']),
  'backups/pins-20261220T030000Z.backup',
  ...below('raft', RAFT),
  ...below('ipfs', NODE),
]

function homeWith(paths: readonly string[]): string {
  const home = mkdtempSync(join(tmpdir(), 'left-out-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  for (const path of ['diary', ...paths].map((each) => join(home, each))) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, 'x')
  }
  return home
}

async function saved(root: string) {
  const notes: string[] = []
  const onWarning = (text: string) => void notes.push(text)
  const live = new LiveSources([root], { recursive: true, hidden: true, ignores: () => false, onWarning })
  live.scan()
  const sources = await Array.fromAsync(live.read())
  const files = sources.flatMap(({ type, path }) => (type === 'file' ? path.replace(/^[^/]*\//, '') : []))
  return { files: files.sort(), notes, unreadable: live.unreadable.size }
}

it.each([
  ['a peer', PEER],
  ['a follower', [...CONFIG, 'template.json', 'crdt.format', ...below('crdt', CRDT), ...below('ipfs', NODE)]],
  ['an embedded node on another path', NODE],
  ['a repository alone', REPO],
  ['the data_folder of raft', RAFT],
  ['the data_folder of crdt', CRDT],
])('leaves out the directory of %s, with one note', async (_, paths) => {
  const home = homeWith(below('a/b', paths))
  const names = [...new Set(paths.map((path) => path.split('/')[0]))].sort().join(', ')
  const notes = [`note: left out the keys and the data of the cluster peer in ${home}/a/b: ${names}`]
  expect(await saved(home)).toEqual({ files: ['diary'], notes, unreadable: 0 })
})

it('saves the other files in the directory of a peer', async () => {
  const own = ['backups/db.sql', 'service.json.mine', 'thesis.tex', 'webhooks/app.js']
  expect((await saved(homeWith(below('a', [...PEER, ...own])))).files).toEqual([...below('a', own), 'diary'])
})

it.each([
  ['a copy of the configuration', CONFIG],
  ['a project with similar names', ['service.json', 'key', 'repo/packs/a', 'pinned/a', 'state', 'wal']],
])('saves %s', async (_, paths) => {
  const files = [...below('a', paths), 'diary'].sort()
  expect(await saved(homeWith(below('a', paths)))).toMatchObject({ files, notes: [] })
})

it('saves all of a peer that is the argument', async () => {
  expect(await saved(`${homeWith(below('a', PEER))}/a/`)).toMatchObject({ files: PEER.toSorted(), notes: [] })
})

const canMount = spawnSync('unshare', ['-rm', 'true']).status === 0

it('leaves /proc and /dev as empty directories, and enters another disk', needs('mount namespaces', canMount), () => {
  const home = homeWith([])
  const program = `
    import { LiveSources } from '${join(import.meta.dirname, '../src/add/live-sources.ts')}'
    const live = new LiveSources(['.'], { hidden: true, ignores: () => false, onWarning: console.error })
    let count = 0
    for await (const { path } of live.read()) if (++count > 9) break; else console.log(path.split('/').slice(1).join('/'))`
  const node = [process.execPath, '--conditions=@cluster/source', '--input-type=module', '-e', program]
  const mounts = 'mount --rbind /proc proc; mount --rbind /dev dev; mount -t tmpfs none disk'
  const script = `mkdir proc dev disk; ${mounts}; echo x > disk/null; exec "$@"`
  expect(
    spawnSync('unshare', ['-rm', 'sh', '-ec', script, 'sh', ...node], { cwd: home, encoding: 'utf8' }),
  ).toMatchObject({
    status: 0,
    stdout: '\ndev\ndiary\ndisk\ndisk/null\nproc\n',
    stderr: ['dev', 'proc']
      .map((name) => `note: left out the content of ${name}: it is a virtual file system\n`)
      .join(''),
  })
})
