import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { enableGateway } from '../src/gateway.ts'
import { addText, pinnedEverywhere, unpin } from '../src/pins.ts'
import { getJson, statusOf } from '../src/small-disk.ts'
import { backupOf, state } from '../src/state.ts'
import { inTerminal } from '../src/terminal.ts'

/** The procedures of docs/operations/backup.md#restoring-a-pinset-backup. */

it('a restored peer becomes leader despite init_peerset and a stale peer, and former holders keep their pins', async () => {
  await using cluster = await TestCluster.create()
  const [first, second] = await cluster.addPeers(2)
  if (!first || !second) throw new RangeError('two peers')
  await cluster.startFixed()
  const { peers } = cluster
  const own = await addText(second, 'own', 'own', `&cid-version=1&replication=1&user-allocations=${second.id}`)
  const both = await addText(first, 'both', 'both', '&replication=2')
  for (const cid of [own, both]) await pinnedEverywhere(first, cid, peers)
  const backup = await backupOf(first)
  await Promise.all(peers.map((peer) => peer.kill()))

  await state(first, ['restore', '--force', '-'], backup.replaceAll('\n', '\r\n'))
  second.start()
  first.start()
  await first.ready()
  await within(20_000, peers, async () => {
    expect(first.log).toContain('pins are allocated to peers that are not members')
    expect(await getJson(first, '/health/replicas')).toMatchObject({ under_replicated: 2, unavailable: 1 })
  })
  expect((await fetch(`${second.restUrl}/health/ready`).catch(() => undefined))?.ok).not.toBe(true)

  await second.stop()
  await state(second, ['cleanup', '--force'])
  second.start({ args: ['--bootstrap', first.address] })
  await second.ready()
  for (const cid of [own, both]) await pinnedEverywhere(first, cid, peers)
  expect((await statusOf(first, own)).allocations).toEqual([second.id])
  // Until the peer has recorded the pin again, an unpin would leave it as an orphan.
  await within(20_000, peers, async () =>
    expect(JSON.stringify(await getJson(second, `/pins/${own}/explain`))).toContain('"ledger":"held"'),
  )
  await unpin(first, own)
  await within(20_000, peers, async () => expect(second.log).toMatch(new RegExp(`IPFS: unpinned.*${own}`)))
})

it('a peer that has lost its log prints the command that brings back its names and versions', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: 'embedded' })
  await cluster.startFixed()
  const documents = join(cluster.folder, 'Documents')
  await mkdir(documents)
  for (const day of ['Monday', 'Tuesday', 'Wednesday']) {
    await writeFile(join(documents, 'diary'), day)
    await peer.ctlOk('save', documents)
  }
  const versions = await peer.ctlOk('pin', 'versions', '-q', 'Documents')
  await peer.stop()
  await rm(join(peer.setup.folder, 'raft'), { recursive: true })
  const { stdout } = await peer.service(['doctor'])
  const [, file = 'no backup'] = /^WARN {2}backup: .* state restore .*\/(.*\.backup)/m.exec(stdout) ?? []

  peer.start()
  await peer.ready()
  let command = ''
  await within(20_000, [peer], async () => {
    command = /`(ipfs-cluster-ctl [^`]*restore [^`]*\.backup'?)`/.exec((await peer.ctl('health')).stdout)?.[1] ?? ''
    expect(command).not.toBe('')
  })
  expect(command).toContain(file)
  expect(peer.log).toContain(command)
  expect((await peer.service(['doctor'])).stdout).toContain(command)
  await peer.ctlOk('ipfs', 'gc', '--force')

  expect(await inTerminal(cluster.folder, [command])).toMatchObject({ code: 0 })
  expect(await peer.ctlOk('pin', 'versions', '-q', 'Documents')).toBe(versions)
  const restored = join(cluster.folder, 'restored')
  await peer.ctlOk('get', '-o', restored, versions.split('\n')[1] ?? '')
  expect(await readFile(join(restored, 'diary'), 'utf8')).toBe('Tuesday')
  await within(30_000, [peer], async () => expect(await peer.ctl('health')).toMatchObject({ code: 0 }))
})

it('an import does not share again what was the last write of the export, and has been unpinned since', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: 'embedded' })
  await enableGateway(peer, { serve: 'published' })
  await cluster.startFixed()
  const [letter, exported] = [join(cluster.folder, 'letter'), join(cluster.folder, 'export')]
  await writeFile(letter, 'Dear Bob')
  await peer.ctlOk('publish', letter)
  await peer.ctlOk('publish', letter, '--name', 'blog')
  await peer.stop()
  await peer.service(['state', 'export', '-f', exported])
  peer.start()
  await peer.ready()
  await peer.ctlOk('sites', 'rm', 'blog')
  for (const name of ['blog', 'letter']) await peer.ctlOk('pin', 'rm', '--yes', name)
  await peer.stop()
  // Only the history is left to show that this state has had them.
  await rm(join(peer.setup.folder, 'backups'), { recursive: true })
  const { stdout } = await peer.service(['state', 'import', '--force', exported])
  for (const ending of ['stays stopped', 'site blog stays removed']) expect(stdout).toContain(ending)
})

it('a restore of an older file names the newer pinset backup, which stays until its versions are back', async () => {
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ ipfs: 'embedded' })
  await cluster.startFixed()
  const [diary, older] = [join(cluster.folder, 'diary'), join(cluster.folder, 'older.backup')]
  for (const day of ['Monday', 'Tuesday', 'Wednesday']) {
    if (day === 'Wednesday') await peer.ctlOk('backup', older)
    await writeFile(diary, day)
    await peer.ctlOk('save', diary)
  }
  const versions = await peer.ctlOk('pin', 'versions', '-q', 'diary')
  await peer.stop()
  await rm(join(peer.setup.folder, 'raft'), { recursive: true })
  const { stdout } = await peer.service(['state', 'restore', '--force', older])
  const [, newer = 'no backup'] = /a newer pinset backup, of \S+: (.*)/.exec(stdout) ?? []

  peer.start()
  await peer.ready()
  await within(20_000, [peer], async () => expect((await peer.ctl('health')).stdout).toContain(`restore ${newer}`))
  expect((await peer.ctl('restore', '--dry-run', older)).stderr).toContain(newer)
  await peer.ctlOk('restore', newer)
  expect(await peer.ctlOk('pin', 'versions', '-q', 'diary')).toBe(versions)
  await within(30_000, [peer], async () => expect(await peer.ctl('health')).toMatchObject({ code: 0 }))
})
