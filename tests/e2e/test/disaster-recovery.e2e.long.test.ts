import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { needs } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { addText, allocations } from '../src/pins.ts'
import { backupOf, state } from '../src/state.ts'

it('shards that an add had not marked yet stay with their restored root', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  await cluster.startFixed()
  const text = Array.from({ length: 150_000 }, (_, i) => i).join()
  await addText(peer, 'big', text, '&shard=true&shard-size=400000')
  const all = await allocations(peer)
  expect(all.size).toBeGreaterThan(4)
  const lines = (await backupOf(peer)).split(/(?<=\n)/)
  const { backup } = JSON.parse(lines.pop() ?? '')
  const unmarked = lines.join('').replaceAll(' roots"', ` ${peer.id}/1-1"`)
  expect(unmarked.match(/\/1-1"/g)).toHaveLength(all.size - 1)
  const sha256 = createHash('sha256').update(unmarked).digest('hex')
  await peer.stop()
  await state(peer, ['restore', '--force', '-'], `${unmarked}${JSON.stringify({ backup: { ...backup, sha256 } })}\n`)
  peer.start()
  await peer.ready()
  await within(20_000, [peer], async () => expect(await backupOf(peer)).not.toContain('/1-1"'))
  expect(await allocations(peer)).toEqual(all)
})

it('a sole peer distrusts a clock that jumped while it was down, and reports a missing raft directory', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer()
  const raft = join(peer.setup.folder, 'raft')
  await cluster.startFixed()
  await within(20_000, [peer], async () => void (await readFile(join(raft, 'clock.json'))))
  await peer.stop()
  const { now } = JSON.parse(await readFile(join(raft, 'clock.json'), 'utf8'))
  await writeFile(join(raft, 'clock.json'), JSON.stringify({ now: now - 86_400_000 }))
  peer.start()
  await peer.ready()
  await peer.stop()
  expect(peer.log).toContain('are kept until it has run for 60 more minutes')
  expect(peer.log).not.toContain('this peer had a pinset')

  await rm(raft, { recursive: true })
  peer.start()
  await within(20_000, [peer], async () => expect(peer.log).toContain(`this peer had a pinset, but ${raft} has no log`))
})

const canMount = spawnSync('unshare', ['--map-root-user', '--mount', 'true']).status === 0

it(
  'a raft directory that is a mount point can be backed up on removal, restored, imported and cleaned',
  needs('mount namespaces', canMount),
  async () => {
    await using cluster = await TestCluster.create()
    const volume = join(cluster.folder, 'volume')
    const raft = join(cluster.folder, 'mounted', 'raft')
    const mount = ['sh', '-c', 'mount --bind "$0" "$1" && shift && exec "$@"', volume, raft]
    for (const folder of [volume, raft]) await mkdir(folder, { recursive: true })
    const other = await cluster.addPeer()
    const peer = await cluster.addPeer({ name: 'mounted', enter: ['unshare', '--map-root-user', '--mount', ...mount] })
    await cluster.startFixed()
    const cid = await addText(other, 'file', 'text')
    const backup = await backupOf(other)
    await other.ctlOk('peers', 'rm', '--allow-one-copy', peer.id)
    expect(await peer.exited(), peer.tail()).toBe(0)

    const fifo = join(cluster.folder, 'fifo')
    execFileSync('mkfifo', [fifo])
    await Promise.all([writeFile(fifo, backup), state(peer, ['restore', '--force', fifo])])
    peer.start()
    await peer.ready()
    expect([...(await allocations(peer))]).toEqual([cid])
    await peer.stop()
    await state(peer, ['import', '--force'], backup)
    await state(peer, ['cleanup', '--force'])
    const hasLog = (folder: string) => existsSync(join(volume, folder, 'wal'))
    expect(['.', 'raft.old.0', 'raft.old.1', 'raft.old.2'].map(hasLog)).toEqual([false, true, true, true])
  },
)
