/** Records the data directories of a release. See README.md. */

import { deepStrictEqual } from 'node:assert'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '@cluster/testkit'
import { WITH_ADMIN } from '../src/accounts.ts'
import { TestCluster } from '../src/cluster.ts'
import type { Programs } from '../src/command.ts'
import { enableGateway } from '../src/gateway.ts'
import { freePorts } from '../src/ports.ts'
import { releaseAt } from '../src/releases.ts'
import type { Client } from './client.ts'
import * as contents from './contents.ts'
import { startNameRouter } from './name-router.ts'
import { DOMAIN, type Recording, WEBHOOK } from './recording.ts'
import { BUCKET_OWNERS, HOME, LOGINS, User } from './user.ts'

const DAY_MS = 86_400_000
const LISTS = [
  '/allocations?filter=all',
  '/history',
  '/history/operations',
  '/accounts',
  '/tokens',
  '/requests?limit=1000',
  '/sites',
  '/denylist',
  '/peers/admin-state',
  '/moves',
]

/** Leaves out what the mode lacks. */
async function listAll(client: Client): Promise<Recording['lists']> {
  const lists: Recording['lists'] = {}
  for (const route of LISTS) {
    const { status, items } = await client.list('admin', route)
    if (status === 200) lists[route] = items
  }
  return lists
}

async function record(archive: string, mode: 'raft' | 'crdt', programs: Programs): Promise<void> {
  mkdirSync(HOME)
  await using cluster = await TestCluster.create()
  const peer = await cluster.addPeer({ programs, ...(mode === 'crdt' && { consensus: mode }) })
  const [s3 = 0] = await freePorts(1)
  await peer.configure({ ...WITH_ADMIN, 'cluster.webhooks': [WEBHOOK] })
  if (mode === 'raft') await peer.configure({ 'api.s3.http_listen_multiaddress': `/ip4/127.0.0.1/tcp/${s3}` })
  const gateway = await enableGateway(peer, { serve: 'published', public_url: `http://${DOMAIN}`, domains: [DOMAIN] })
  using router = await startNameRouter(peer)
  const user = new User(peer, { gateway, s3 })
  const goToDay = async (daysAgo: number) => {
    await peer.stop()
    user.client.setClock(Date.now() - daysAgo * DAY_MS)
    peer.start()
    await peer.ready()
  }

  await goToDay(4)
  await contents.storePins(user)
  if (mode === 'raft') {
    await contents.storeAccounts(user)
    await contents.storeBackups(user, goToDay)
    await contents.storeFollowedName(user, router)
    for (const as of LOGINS) await contents.storeSites(user, as)
    for (const as of BUCKET_OWNERS) await contents.storeBuckets(user, as)
  } else await goToDay(0)
  for (const as of mode === 'raft' ? LOGINS : (['admin'] as const))
    for (const store of [contents.storeLinks, contents.removePin]) await store(user, as)
  for (const line of [`peers maintenance --for 12h ${peer.id}`, 'moves limit 10MB', 'moves pause'])
    await user.run('admin', line)

  // Sizes and the states of requests are recorded in the background.
  const lists = await eventually(
    async () => {
      const before = await listAll(user.client)
      await sleep(3_000)
      deepStrictEqual(await listAll(user.client), before)
      return before
    },
    { timeoutMs: 60_000 },
  )
  const views = await user.view(user.questions)
  if ((await peer.stop()) !== 0) throw new Error(peer.tail())
  const recording: Recording = { ...user.notes, stoppedAt: Date.now(), lists, views }
  const { folder } = peer.setup
  writeFileSync(join(folder, 'recording.json'), JSON.stringify(recording, null, 1))
  const leftOut = ['LOG', 'LOG.old', '*ballast*', 'cluster.lock', 'service.schema.json'].map(
    (pattern) => `--exclude=${pattern}`,
  )
  execFileSync('tar', ['-czf', archive, '--owner=0', '--group=0', '--numeric-owner', ...leftOut, '-C', folder, '.'])
  rmSync(HOME, { recursive: true })
}

const [name = '', commit = ''] = process.argv.slice(2)
// The versions of "today" must share a day in UTC with each other, and with the one that the test adds.
if (Date.now() % DAY_MS > DAY_MS - 3_600_000) throw new Error('the day ends within an hour in UTC: record after that')
const programs = await releaseAt(commit)
for (const mode of ['raft', 'crdt'] as const) {
  const archive = join(import.meta.dirname, `${name}-${mode}.tar.gz`)
  if (existsSync(archive)) throw new Error(`${archive} exists already`)
  await record(archive, mode, programs)
}
