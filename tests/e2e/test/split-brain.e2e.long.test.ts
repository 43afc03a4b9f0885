import { cp, rm } from 'node:fs/promises'
import { nanosOf, PinType } from '@cluster/interface'
import { createClient } from '@cluster/rest-api/client'
import { expect, it } from 'vitest'
import { ADMIN, adminOf, newAccount, WITH_ADMIN } from '../src/accounts.ts'
import { within } from '../src/checks.ts'
import { NO_IPFS, TestCluster } from '../src/cluster.ts'
import { runCommand } from '../src/command.ts'
import { commandsOf } from '../src/pages.ts'
import type { Peer } from '../src/peer.ts'
import { cidOf } from '../src/pins.ts'

const COMMANDS = await commandsOf('split-brain')
const [REJOIN, MERGE, KEEP_SECOND] = [COMMANDS.slice(0, 3), COMMANDS.slice(3, 5), COMMANDS.slice(5)]

interface Named {
  cid: string
  name: string
  metadata: { side: string }
}

async function pinSome(peer: Peer, side: string): Promise<Named[]> {
  const pins = Array.from({ length: 10 }, (_, n) => ({
    cid: cidOf(`${side} ${n}`),
    name: `${side} ${n}`,
    metadata: { side },
  }))
  for (const { cid, ...options } of pins) await adminOf(peer).pin(cid, options)
  return pins
}

/** Checks that the peers form one cluster, and that each has the pins. */
async function expectMerged(peers: readonly Peer[], pins: readonly Named[]): Promise<void> {
  for (const peer of peers) {
    const members = await Array.fromAsync(adminOf(peer).peers())
    expect(members.map(({ id, error }) => error || id).sort()).toEqual(peers.map(({ id }) => id).sort())
    const held = await Array.fromAsync(adminOf(peer).allocations(PinType.all, { consistent: true }))
    const found = pins.map(({ cid }) => held.find((pin) => pin.cid === cid))
    expect(found, `pins of ${peer.name}`).toMatchObject(pins)
  }
}

async function followRunbook(abandoned: readonly Peer[], kept: Peer): Promise<void> {
  for (const lines of [REJOIN, MERGE]) for (const peer of abandoned) await run(lines, peer, kept)
}

async function run(lines: readonly string[], peer: Peer, kept = peer): Promise<void> {
  const env = { ...peer.env, IPFS_CLUSTER_HOST: peer.restUrl, CLUSTER_CREDENTIALS: `${ADMIN.user}:${ADMIN.password}` }
  const options = { env, cwd: peer.setup.folder, stdin: 'y\n' }
  for (const line of lines) {
    const [program, ...args] = line.replace(/\/ip4\/\S+/, kept.address).split(' ')
    if (args[0] === 'daemon') {
      peer.start({ args: args.slice(1) })
      await peer.ready()
      continue
    }
    const { ctl, service } = peer.programs
    const { code, stdout, stderr } = await runCommand(program === 'ipfs-cluster-ctl' ? ctl : service, args, options)
    expect(code, `${line}: ${stdout}${stderr}`).toBe(0)
  }
}

async function withPasswords(cluster: TestCluster, count: number, hasIpfs = false): Promise<readonly Peer[]> {
  const peers = await cluster.addPeers(count, hasIpfs ? {} : NO_IPFS)
  for (const peer of peers) await peer.configure(WITH_ADMIN)
  return peers
}

interface Scenario {
  readonly hasIpfs?: boolean
  /** Writes what both sides will have. */
  readonly early?: (initial: Peer) => Promise<void>
  /** Writes what only the restored peer will have. */
  readonly apart?: (initial: Peer) => Promise<void>
  readonly settings?: Record<string, unknown>
}

/**
 * Bootstraps a cluster on one peer, then lets two more peers join. Before they join, the initial peer is stopped and
 * the `alone` callback runs. The callback can therefore access the initial peer's directory.
 */
async function bootstrapped(cluster: TestCluster, scenario: Scenario = {}, alone?: (initial: Peer) => Promise<void>) {
  const [initial, b, c] = await withPasswords(cluster, 3, scenario.hasIpfs)
  if (!initial || !b || !c) throw new Error('three peers')
  initial.start()
  await initial.ready()
  const early = await pinSome(initial, 'early')
  await scenario.early?.(initial)
  await initial.stop()
  await alone?.(initial)
  initial.start()
  await initial.ready()
  for (const peer of [b, c]) {
    peer.start({ args: ['--bootstrap', initial.address] })
    await peer.ready()
  }
  return { initial, b, c, pins: [...early, ...(await pinSome(b, 'together'))] }
}

/**
 * Causes a split brain by restoring the initial peer from a backup that was taken while it was the only member. Both
 * the restored peer and the other peers have added pins since that backup.
 */
async function restoreOldCopy(cluster: TestCluster, scenario: Scenario) {
  const copy = `${cluster.folder}/copy`
  const { initial, b, c, pins } = await bootstrapped(cluster, scenario, async ({ setup }) => {
    for (const peer of cluster.peers) await peer.configure(scenario.settings ?? {})
    await cp(setup.folder, copy, { recursive: true })
  })
  await Promise.all([initial, b, c].map((peer) => peer.stop()))
  await rm(initial.setup.folder, { recursive: true })
  await cp(copy, initial.setup.folder, { recursive: true })
  initial.start()
  await initial.ready()
  pins.push(...(await pinSome(initial, 'alone')))
  await scenario.apart?.(initial)

  b.start()
  c.start()
  expect(await initial.exited()).toBe(7)
  expect(initial.log).toMatch(/split brain: .* Fix: .*split-brain\.md/)
  await Promise.all([b.ready(), c.ready()])
  return { initial, b, c, pins }
}

/** Publishes the text `name` under a host, and waits until it is served. */
async function publish(peer: Peer, name: string, host: string): Promise<void> {
  const admin = adminOf(peer)
  const content = new Blob([name]).stream()
  await Array.fromAsync(admin.add([{ type: 'file', path: name, content }], { cidVersion: 1, rawLeaves: true }))
  await admin.setNamedPin(name, cidOf(name))
  await admin.setSite({ name, host })
  await within(30_000, [peer], async () =>
    expect(await admin.sites()).toContainEqual(expect.objectContaining({ host, cid: cidOf(name) })),
  )
}

it('an initial peer restored from an old copy stops, and the merge keeps the newer pins, accounts and versions of both sides', async () => {
  await using cluster = await TestCluster.create()
  const [moved, added, permanent] = ['a.example.org', 'b.example.org', cidOf('permanent')]
  const tokens = { revoked: '', added: '' }
  const { initial, b, c, pins } = await restoreOldCopy(cluster, {
    hasIpfs: true,
    // No node has the content of most pins, so they would occupy all workers.
    settings: { 'pin_tracker.stateless.concurrent_pins': 100 },
    async early(peer) {
      tokens.revoked = await newAccount(peer, 'tenant')
      await newAccount(peer, 'removed')
      await adminOf(peer).setSite({ name: 'old', host: moved })
      await adminOf(peer).pin(permanent, { expireAt: nanosOf(Date.now() + 86_400_000) })
    },
    async apart(peer) {
      const admin = adminOf(peer)
      for (const { id } of await admin.tokens({ account: 'tenant' })) await admin.revokeToken(id)
      tokens.added = await newAccount(peer, 'added')
      await publish(peer, 'apart', added)
    },
  })
  const admin = adminOf(b)
  await admin.pin(permanent)
  await admin.setQuota('tenant', { pins: 50 })
  await admin.removeAccount('removed')
  await admin.removeSite({ host: moved })
  await admin.setSite({ name: 'new', host: moved })

  await followRunbook([initial], b)
  await expectMerged([initial, b, c], pins)
  expect((await admin.allocation(permanent)).expireAt).toBeUndefined()
  expect(await admin.accounts()).toMatchObject([{ name: 'added' }, { name: 'tenant', quota: { pins: 50 } }])
  expect(await admin.sites()).toHaveLength(1)
  await admin.setSite({ name: 'apart', host: added })
  expect(await admin.sites()).toMatchObject([
    { host: moved, name: 'new' },
    { host: added, cid: cidOf('apart') },
  ])
  expect(await b.ctlOk('--force-http', '--basic-auth', `${ADMIN.user}:${ADMIN.password}`, 'cat', cidOf('apart'))).toBe(
    'apart',
  )
  const requestsWith = (token: string) => createClient({ host: b.restUrl, auth: { token } }).requests()
  await requestsWith(tokens.added)
  await expect(requestsWith(tokens.revoked)).rejects.toThrow('revoked')
})

it('it also stops when the others would send a snapshot, and their pins can be merged into its own', async () => {
  await using cluster = await TestCluster.create()
  // Each stop writes a snapshot, which truncates the whole log.
  const { initial, b, c, pins } = await restoreOldCopy(cluster, { settings: { 'consensus.raft.trailing_logs': 1 } })
  await Promise.all([b.stop(), c.stop()])
  await run(KEEP_SECOND, initial)
  initial.start()
  await initial.ready()
  await followRunbook([b, c], initial)
  await expectMerged([initial, b, c], pins)
})

it('a peer that a recovery assumed lost keeps its pins, even if its unit file has --bootstrap', async () => {
  await using cluster = await TestCluster.create()
  const { initial, b, c, pins } = await bootstrapped(cluster)
  await initial.stop()
  pins.push(...(await pinSome(b, 'left out')))
  await Promise.all([b.stop(), c.stop()])
  expect((await initial.service(['state', 'recover', '--force', '--readmit', `${b.id},${c.id}`])).code).toBe(0)
  initial.start()
  await initial.ready()
  b.start({ args: ['--bootstrap', initial.address] })
  expect(await b.exited()).not.toBe(0)
  expect(b.log).toMatch(/its cluster was recovered and expects this peer to have no log.*split-brain\.md/)
  await followRunbook([b, c], initial)
  await expectMerged([initial, b, c], pins)
})

it('a member started with --bootstrap keeps its pins when the initial peer was restored from an old copy', async () => {
  await using cluster = await TestCluster.create()
  const [initial, b] = await withPasswords(cluster, 2)
  if (!initial || !b) throw new Error('two peers')
  const copy = `${cluster.folder}/copy`
  initial.start()
  await initial.ready()
  await initial.stop()
  await cp(initial.setup.folder, copy, { recursive: true })
  initial.start()
  await initial.ready()
  const args = ['--bootstrap', initial.address]
  b.start({ args })
  await b.ready()
  const pins = await pinSome(b, 'together')
  await Promise.all([initial, b].map((peer) => peer.stop()))

  await rm(initial.setup.folder, { recursive: true })
  await cp(copy, initial.setup.folder, { recursive: true })
  initial.start()
  await initial.ready()
  // Write more entries than were lost, so that the restored peer has the longer log.
  pins.push(...(await pinSome(initial, 'alone')), ...(await pinSome(initial, 'still alone')))
  b.start({ args })
  expect(await initial.exited()).toBe(7)
  expect(initial.log).toMatch(/split brain: .* Fix: .*split-brain\.md/)

  await b.stop()
  // The operator has already reset the peer whose side is to be kept.
  await run([...REJOIN.slice(0, 2), 'ipfs-cluster-service state restore side.backup'], initial)
  initial.start()
  await initial.ready()
  await followRunbook([b], initial)
  await expectMerged([initial, b], pins)
})
