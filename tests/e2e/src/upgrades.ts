import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '@cluster/rest-api/client'
import { eventually, needs } from '@cluster/testkit'
import { expect } from 'vitest'
import type { TestCluster } from './cluster.ts'
import { CTL, type Programs, runCommand } from './command.ts'
import { pageText } from './pages.ts'
import type { Peer } from './peer.ts'
import { addText, cidOf, expectPins, pin, pinnedEverywhere } from './pins.ts'
import { hasCommit, releaseAt } from './releases.ts'
import { untilAllocatable } from './uploads.ts'

/** The options of a test that builds an earlier release. */
export const inHistory = (commit: string) => ({
  ...needs(`commit ${commit}, which a shallow clone lacks`, hasCommit(commit)),
  timeout: 900_000,
})
const WRITE_INTERVAL_MS = 25

/** The command blocks under a heading of upgrading.md, up to the next heading. */
async function blocksUnder(heading: string): Promise<string[][]> {
  const section = (await pageText('upgrading')).split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`))
  const blocks = [...(section ?? '').matchAll(/```sh\n(.*?)```/gs)]
  expect(blocks, `commands under "${heading}"`).not.toEqual([])
  return blocks.map(([, block = '']) => block.trim().split(/\n */))
}

/** Runs lines of the page on a peer, with the programs that the peer has. */
async function follow(peer: Peer, lines: readonly string[] = []): Promise<void> {
  for (const line of lines) {
    const args = line.split(' ').slice(1)
    if (args[0] === 'daemon') peer.start({ args: args.slice(1) })
    else {
      const { code, stdout, stderr } = await peer.service(args)
      expect(code, `${line} on ${peer.name}: ${stdout}${stderr}\n${peer.tail()}`).toBe(0)
    }
  }
}

/** Pins through all running peers during `run`, and adds the acknowledged CIDs to `pins`. */
export async function underWrites(peers: readonly Peer[], pins: string[], run: () => Promise<void>): Promise<void> {
  let isDone = false
  const writers = peers.map(async (peer) => {
    while (!isDone) {
      const cid = cidOf(`${peer.name} ${pins.length}`)
      // A peer that is down or stopping rejects the write, which is then not acknowledged.
      await pin(peer, cid).then(
        () => pins.push(cid),
        () => undefined,
      )
      await sleep(WRITE_INTERVAL_MS)
    }
  })
  try {
    await run()
    const before = pins.length
    await eventually(() => pins.length > before + peers.length)
  } finally {
    isDone = true
    await Promise.all(writers)
  }
}

export async function upgrade(peer: Peer): Promise<void> {
  peer.setup.programs = undefined
  await follow(peer, ['ipfs-cluster-service upgrade-check'])
  expect(await peer.stop()).toBe(0)
  await follow(peer, ['ipfs-cluster-service daemon', 'ipfs-cluster-service status --wait 5m'])
}

/** Removes the keys that the old release rejects, and returns its verdict on the data. */
async function switchTo(old: Programs, peer: Peer): Promise<string | undefined> {
  peer.setup.programs = old
  const [lines = []] = await blocksUnder('Downgrading')
  const [configCheck = [], upgradeCheck = []] = lines.map((line) => line.split(' ').slice(1))
  const { stdout, stderr } = await peer.service(configCheck)
  const unknown = [...`${stdout}${stderr}`.matchAll(/([\w.]+): unknown key/g)]
  await peer.configure(Object.fromEntries(unknown.map(([, key]) => [key, undefined])))
  expect(await peer.service(configCheck)).toMatchObject({ code: 0 })
  return /^(\w+) {2}data:/m.exec((await peer.service(upgradeCheck)).stdout)?.[1]
}

export async function expectAll(peers: readonly Peer[], pins: readonly string[]): Promise<void> {
  for (const peer of peers) await eventually(() => expectPins(peer, pins), { timeoutMs: 20_000 })
}

/** The exit codes of the commands for which 1.3.0's ctl sends a parameter or a route that has been removed since. */
async function exitCodesOf(ctl: string, peer: Peer): Promise<(number | null)[]> {
  const host = ['--host', `/ip4/127.0.0.1/tcp/${peer.setup.ports.rest}`]
  const lines = ['verify --full', 'status --under-replicated', 'peers admin-state']
  const results = await Promise.all(lines.map((line) => runCommand(ctl, [...host, ...line.split(' ')])))
  return results.map(({ code }) => code)
}

/** The replication factors that a new pin gets through this peer. Its CID is added to `pins`. */
async function defaultOf(peer: Peer, pins: string[]): Promise<number[]> {
  const cid = cidOf(`the default of ${peer.name} ${pins.length}`)
  await eventually(() => pin(peer, cid), { timeoutMs: 20_000 })
  pins.push(cid)
  const stored = await eventually(() => createClient({ host: peer.restUrl }).allocation(cid))
  return [stored.replicationFactorMin, stored.replicationFactorMax]
}

/** Sets the cluster's replication through the only upgraded peer. The others keep their own. */
async function expectMixedReplication(upgraded: Peer, old: readonly Peer[], pins: string[]): Promise<void> {
  const configured = await defaultOf(upgraded, pins)
  expect(configured).not.toEqual([1, 3])
  const { code, stdout, stderr } = await upgraded.ctl('replication', 'set', '1-3')
  expect([code, `${stdout}${stderr}`]).toEqual([
    0,
    expect.stringContaining(`keep the default in their own service.json: ${old.map(({ name }) => name).join(', ')}`),
  ])
  expect(await defaultOf(upgraded, pins)).toEqual([1, 3])
  for (const peer of old) expect(await defaultOf(peer, pins)).toEqual(configured)
}

/** Upgrades three peers of an earlier release one by one, under writes, and checks their content. Returns the pins. */
async function expectRollingUpgrade(cluster: TestCluster, commit: string): Promise<string[]> {
  const peers = await cluster.addPeers(3, { programs: await releaseAt(commit) })
  const [first] = peers
  if (!first) throw new Error('three peers')
  await cluster.startFixed()
  const content = await addText(first, 'file', `stored by ${commit}`)
  await pinnedEverywhere(first, content, peers)
  const oldCtl = first.programs.ctl
  expect(await exitCodesOf(CTL, first), 'ctl is upgraded first').toEqual([0, 0, 0])
  const pins = [content]
  for (const peer of peers) {
    await underWrites(peers, pins, () => upgrade(peer))
    if (peer === first) await expectMixedReplication(first, peers.slice(1), pins)
    else expect(await defaultOf(peer, pins), 'an upgraded peer follows the cluster').toEqual([1, 3])
  }
  await expectAll(peers, pins)
  expect(await exitCodesOf(oldCtl, first), 'the peer refuses what it no longer knows').toEqual([2, 2, 2])
  for (const peer of peers) expect(await peer.ctlOk('cat', content)).toBe(`stored by ${commit}`)
  return pins
}

/**
 * Runs a rolling upgrade from a release with the same data format, and then the rolling downgrade of upgrading.md.
 * Each peer first gets `laterKeys`, the settings that this release does not know.
 */
export async function expectUpgradeAndDowngrade(
  cluster: TestCluster,
  commit: string,
  laterKeys: Record<string, unknown> = {},
): Promise<void> {
  const pins = await expectRollingUpgrade(cluster, commit)
  const { peers } = cluster
  const [first] = peers
  if (!first) throw new Error('three peers')
  await untilAllocatable(peers, 3)
  const content = await addText(first, 'file', 'stored after the upgrade')
  await pinnedEverywhere(first, content, peers)
  pins.push(content)

  const old = await releaseAt(commit)
  const [, restart] = await blocksUnder('Downgrading')
  for (const peer of peers)
    await underWrites(peers, pins, async () => {
      await peer.configure(laterKeys)
      expect(await switchTo(old, peer)).toBe('PASS')
      expect(await peer.stop()).toBe(0)
      await follow(peer, restart)
    })
  expect(await defaultOf(first, pins), "a downgraded peer ignores the cluster's replication").not.toEqual([1, 3])
  await expectAll(peers, pins)
  await pinnedEverywhere(first, content, peers)
  for (const peer of peers) expect(await peer.ctlOk('cat', content)).toBe('stored after the upgrade')
}
