import { execFileSync } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { FakeKubo } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'

/**
 * The folder of a killed peer of release 1.0.0. Its snapshot has the pins `one`, `two`, `renamed` and `removed`. The log
 * after it adds `three`, renames `renamed` to `four`, and unpins `removed`. The metadata key `in` tells which of the two
 * has a pin.
 */
const ARCHIVE = join(import.meta.dirname, 'format-2.tar.gz')
/** The proxy stays open until there are accounts, so that it shows whether the peer knows of them. */
const USERS = { 'api.restapi.basic_auth_credentials': { root: 'secret' }, 'cluster.allow_anonymous': true }
const ROOT = ['--force-http', '--basic-auth', 'root:secret']

async function namesOf(peer: Peer, login: readonly string[], ...filter: readonly string[]): Promise<string[]> {
  const text = await peer.ctlOk(...login, '--enc', 'json', 'pin', 'ls', ...filter)
  return [...text.matchAll(/"name": "(.*)"/g)].map(([, name = '']) => name).sort()
}

/** Starts a peer, and returns the statuses with which its proxy answers anonymous requests until the peer is ready. */
async function startAndProbe(peer: Peer): Promise<ReadonlySet<number>> {
  const statuses = new Set<number>()
  let isReady = false
  peer.start({ env: peer.initEnv })
  const ready = peer.ready().finally(() => {
    isReady = true
  })
  const probe = async () => {
    const url = `http://127.0.0.1:${peer.setup.ports.proxy}/api/v0/version`
    const response = await fetch(url, { method: 'POST' }).catch(() => undefined)
    await response?.arrayBuffer()
    if (response !== undefined) statuses.add(response.status)
  }
  await Promise.all([
    ready,
    (async () => {
      while (!isReady) await probe()
    })(),
  ])
  await probe()
  return statuses
}

it('data in format 2 is backed up and migrated, and its accounts then survive a restart, an import and a restore', async () => {
  await using kubo = await FakeKubo.start({ everythingExists: true })
  await using cluster = await TestCluster.create()
  const setup = { ipfs: { kubo: kubo.api } }
  const peer = await cluster.addPeer(setup)
  const { folder } = peer.setup
  execFileSync('tar', ['-xzf', ARCHIVE, '-C', folder])
  await peer.configure(USERS)
  expect(await startAndProbe(peer)).toContain(200)

  const before = await readFile(join(folder, 'raft.before-3.backup'), 'utf8')
  const names = ['four', 'one', 'three', 'two']
  expect([...before.matchAll(/"name":"(\w+)"/g)].map(([, name]) => name).sort()).toEqual(names)
  expect(JSON.parse(await readFile(join(folder, 'raft.format'), 'utf8'))).toMatchObject({ format: 3 })
  expect(await namesOf(peer, ROOT)).toEqual(names)
  for (const name of names) expect(await namesOf(peer, ROOT, '--name', name)).toEqual([name])
  expect(await namesOf(peer, ROOT, '--name', 'renamed')).toEqual([])
  expect(await namesOf(peer, ROOT, '--metadata', 'in=snapshot')).toEqual(['one', 'two'])
  expect(await namesOf(peer, ROOT, '--metadata', 'in=log')).toEqual(['four', 'three'])

  await peer.ctlOk(...ROOT, 'accounts', 'create', '--max-pins', '2', 'alice')
  const [token = ''] = /ipfsc_\S+/.exec(await peer.ctlOk(...ROOT, 'tokens', 'create', 'alice')) ?? []
  const alice = ['--force-http', '--token', token]
  await peer.ctlOk(...alice, 'pin', 'add', '--no-status', '--name', 'shared', cidOf('one'))
  await peer.ctlOk(...alice, 'pin', 'add', '--no-status', '--name', 'own', cidOf('own'))
  const backup = join(cluster.folder, 'pins.backup')
  await peer.ctlOk(...ROOT, 'backup', backup)
  expect(await peer.stop()).toBe(0)
  const exported = join(cluster.folder, 'export.json')
  await writeFile(exported, (await peer.service(['state', 'export'])).stdout)

  const [imported, restored] = [await cluster.addPeer(setup), await cluster.addPeer(setup)]
  expect(await imported.service(['state', 'import', '--force', exported])).toMatchObject({ code: 0 })
  expect(await restored.service(['state', 'restore', '--force', backup])).toMatchObject({ code: 0 })
  for (const each of [peer, imported, restored]) {
    await each.configure(USERS)
    expect(await startAndProbe(each), each.name).toEqual(new Set([401]))
    // The pin that only alice needs has no name for administrators.
    expect(await namesOf(each, ROOT)).toEqual(['', ...names])
    expect(await namesOf(each, ROOT, '--name', 'one')).toEqual(['one'])
    expect(await namesOf(each, alice)).toEqual(['own', 'shared'])
    expect((await each.ctl(...alice, 'pin', 'add', cidOf('too many'))).stdout).toContain('the limit for pins is 2')
    await within(20_000, [each], async () =>
      expect(await each.ctlOk(...alice, 'requests', 'ls', '--status', 'pinned', '--count')).toBe('2\n'),
    )
    expect(await each.stop()).toBe(0)
  }
})
