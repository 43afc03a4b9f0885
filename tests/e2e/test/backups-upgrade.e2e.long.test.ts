import { LAST_RELEASE } from '@cluster/testkit'
import { expect, it } from 'vitest'
import { ADMIN, adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { Backup, BULK_BYTES, packBytes, type Route } from '../src/backups.ts'
import { leaderOf, within } from '../src/checks.ts'
import { TestCluster } from '../src/cluster.ts'
import { CTL, type Programs } from '../src/command.ts'
import type { Peer } from '../src/peer.ts'
import { releaseAt } from '../src/releases.ts'
import { inHistory } from '../src/upgrades.ts'

const options = inHistory(LAST_RELEASE)
const DAY_MS = 86_400_000
const CHANGES_MAX = BULK_BYTES / 20

/** From its next start, a peer's clock shows noon of a past day, so that no test runs past midnight. */
function setDay(peers: readonly Peer[], daysAgo: number): void {
  const behindMs = (Date.now() % DAY_MS) + (daysAgo - 0.5) * DAY_MS
  const clock = encodeURIComponent(`const { now } = Date; Date.now = () => now() - ${behindMs}`)
  for (const { setup } of peers)
    setup.env = { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} --import=data:text/javascript,${clock}` }
}

async function restart(peer: Peer, programs?: Programs): Promise<void> {
  expect(await peer.stop()).toBe(0)
  peer.setup.programs = programs
  peer.start()
  await peer.ready()
}

/** Three peers of the last release, whose administrator and tenant each have a default backup and one with `--keep 3`. */
async function backedUp(cluster: TestCluster, old: Programs) {
  const peers = await cluster.addPeers(3, { programs: old })
  const [peer] = peers
  if (!peer) throw new Error('three peers')
  for (const each of peers) await each.configure(WITH_ADMIN)
  setDay(peers, 2)
  await cluster.startFixed()
  const token = await newAccount(peer, 'tenant')
  await adminOf(peer).setQuota('tenant', { bytes: 20 * BULK_BYTES })
  const logins = { admin: ['--basic-auth', `${ADMIN.user}:${ADMIN.password}`], tenant: ['--token', token] }
  const backupsWith = (kind: string, flags: readonly string[], seed: number) =>
    Object.entries(logins).map(
      ([who, login], i) => new Backup(`${who}-${kind}`, cluster.folder, login, flags, seed + i),
    )
  const [defaults, counted] = [backupsWith('default', [], 1), backupsWith('three', ['--keep', '3'], 3)]
  const route = { ctl: old.ctl, peer }
  for (const backup of [...defaults, ...counted]) expect(await backup.save(route)).toBeGreaterThan(BULK_BYTES)
  await Promise.all(peers.map((each) => each.stop()))
  setDay(peers, 1)
  for (const each of peers) each.start()
  await Promise.all(peers.map((each) => each.ready()))
  for (let night = 1; night < 7; night++)
    await Promise.all([...defaults, ...(night < 3 ? counted : [])].map((backup) => backup.save(route)))
  return { peers, defaults, counted, all: [...defaults, ...counted] }
}

const lastNights = ({ nights }: Backup, count: number): number[] => [...nights.keys()].slice(-count)

it('backups restore, and go on with their changes alone, in each step of an upgrade', options, async () => {
  const old = await releaseAt(LAST_RELEASE)
  await using cluster = await TestCluster.create()
  const { peers, defaults, counted, all } = await backedUp(cluster, old)
  const leader = await leaderOf(peers)
  const [upgraded, member] = peers.filter((peer) => peer !== leader)
  if (!upgraded || !member) throw new Error('three peers')
  const latest = { ctl: CTL, peer: upgraded }

  const saveAll = async (route: Route) => {
    const stored = await packBytes(route.peer)
    for (const sent of await Promise.all(all.map((backup) => backup.save(route))))
      expect(sent).toBeLessThan(CHANGES_MAX)
    expect((await packBytes(route.peer)) - stored).toBeLessThan(CHANGES_MAX)
    await within(30_000, peers, async () => {
      for (const backup of counted) expect(await backup.kept(latest), backup.name).toEqual(lastNights(backup, 3))
      // Night 0 is the only one of its day, so the default policy keeps it.
      for (const backup of defaults)
        expect(await backup.kept(latest), backup.name).toEqual([0, ...lastNights(backup, 7)])
    })
  }

  await restart(upgraded)
  await Promise.all(all.map((backup) => backup.expectRestores(latest)))
  for (const ctl of [CTL, old.ctl]) for (const peer of [upgraded, member]) await saveAll({ ctl, peer })
  expect(await leaderOf(peers), 'so far, the leader has run the last release').toBe(leader)

  for (const peer of [member, leader]) await restart(peer)
  await saveAll(latest)
  await restart(member, old)
  await saveAll({ ctl: old.ctl, peer: member })
  await Promise.all(all.map((backup) => backup.expectRestores({ ctl: old.ctl, peer: member })))
  // The tenant has two backups, and the versions of each share their large file.
  await within(60_000, peers, async () =>
    expect((await adminOf(upgraded).account('tenant')).usage.bytes).toBeLessThan(2.2 * BULK_BYTES),
  )
})
