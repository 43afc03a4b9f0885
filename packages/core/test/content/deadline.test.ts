import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ALL, reaches } from '@cluster/account-service/harness'
import { rawBlock, stream } from '@cluster/connector-kit/testing'
import { RaftFolder } from '@cluster/consensus-raft'
import { type AddSource, IpfsPinStatus, PinType, pinOf } from '@cluster/interface'
import { defaultHistorySettings } from '@cluster/peer-kit'
import { levelHistoryStores } from '@cluster/replica'
import { DagIpfs } from '@cluster/replica/harness'
import { addOptions, eventually, FakeIpfs, flat, once } from '@cluster/testkit'
import { now, pass, run, until } from '@cluster/testkit/harness'
import { describe, expect, it, onTestFinished } from 'vitest'
import { createPeer } from '../../src/index.ts'
import { Peers } from '../history/peers.ts'
import { MemoryConsensus } from '../support/memory-consensus.ts'
import { virtualPeer } from '../support/virtual-peer.ts'
import { PEERS } from '../support/world.ts'

const GRACE_MS = 8_000
const settings = { ...defaultHistorySettings, gracePeriodMs: GRACE_MS }
const blocks = [rawBlock('a'), rawBlock('b'), rawBlock('c'), rawBlock('garbage')] as const
const [{ cid: a }, { cid: b }, { cid: c }, { cid: garbage }] = blocks

it.each([
  ['counts the period from a removal that it has missed', 0],
  ['believes no removal that is dated before it stopped', -2_000],
])('a peer that returns %s', async (_, offMs) => {
  const nodes: DagIpfs[] = []
  const prepare = ({ disks }: Peers) => void nodes.push(...disks.map(({ ipfs }) => new DagIpfs(ipfs)))
  const peers = await Peers.start(3, settings, { cluster: { autoGc: true }, raft: { trailingEntries: 100 }, prepare })
  const { clock } = peers
  for (const node of nodes) await node.fake.blockPut(stream([blocks[0]]))
  await peers.run(peers.at(0).cluster.pin(pinOf(a)))
  await peers.pass(1_000)
  await peers.stop(2)
  await peers.pass(1_000)
  peers.clocksOffMs[0] = offMs
  const removedAt = clock.now()
  await peers.run(peers.at(0).cluster.unpin(a))
  await peers.pass(removedAt + GRACE_MS / 2 - clock.now())
  const deadline = (offMs === 0 ? removedAt : clock.now()) + GRACE_MS
  await peers.resume(2)
  await peers.pass(deadline - 100 - clock.now())
  expect(nodes[2]?.has(a)).toBe(true)
  await peers.pass(GRACE_MS / 2 - 1_000)
  expect(nodes[2]?.has(a)).toBe(false)
})

describe('a data directory of release 1.2.0', () => {
  /** That release has run for 100 s: `c` is held for undo, and `a` and `b` are in the trash. */
  async function machine({ isComplete }: { isComplete: boolean }) {
    const folder = new RaftFolder(await mkdtemp(join(tmpdir(), 'deadline-')))
    onTestFinished(() => rm(folder.path, { recursive: true }))
    const memory = new MemoryConsensus()
    memory.members.push(PEERS[0])
    const { clock } = memory
    const write = async (store: string, records: Record<string, string>) => {
      await using level = await levelHistoryStores(store).open(() => {})
      for (const [key, value] of Object.entries(records)) await level.put(Buffer.from(key), Buffer.from(value))
    }
    await write(folder.historyPath, { [`h${c}`]: `7 0123456789ab ${clock.now() + 500} -1 ${PinType.data} 0` })
    await write(join(folder.path, 'trash'), { '!': '{"now":100000}', [a]: '99000', [b]: 'garbled' })
    if (isComplete) await mkdir(join(folder.historyPath, 'plans', 'trash-is-complete'), { recursive: true })
    const node = new DagIpfs(new FakeIpfs())
    await node.fake.blockPut(stream(blocks))
    node.fake.pinned.set(c, IpfsPinStatus.recursive)
    node.fake.repo = { repoSize: 1_000n, storageMax: 10n ** 12n }
    async function start() {
      const { cluster, stop, internals } = await createPeer({
        ipfs: node.fake,
        clock,
        consensus: () => ({ ...memory.provider(PEERS[0], { ready: Promise.resolve() }), folder }),
        settings: {
          cluster: { autoGc: true, history: settings },
          disk: { metric_ttl: 30_000, metric_type: 'freespace', gc_when_full: true },
        },
      })
      /** Each reason for which the content is kept, and for how much longer. */
      const holdsOf = async (cid: string) =>
        (await cluster.explain(cid)).peers[0]?.holds?.map(({ reason, until = 0 }) => [reason, until - clock.now()])
      return { holdsOf, runOutOfRoom: () => internals.capacity.garbage.overflowed(), [Symbol.asyncDispose]: stop }
    }
    return { folder, clock, node, start }
  }

  it('keeps each root for as long as that release would have', async () => {
    const { folder, clock, node, start } = await machine({ isComplete: true })
    for (const _ of [1, 2]) {
      await using peer = await start()
      expect(await peer.holdsOf(a)).toEqual([['grace-period', GRACE_MS - 1_000]])
      expect(await peer.holdsOf(b)).toEqual([['grace-period', GRACE_MS]])
      expect(await peer.holdsOf(c)).toContainEqual(['undo', GRACE_MS + 500])
    }
    expect(existsSync(join(folder.path, 'trash'))).toBe(false)
    await using peer = await start()
    peer.runOutOfRoom()
    await clock.advance(1_000)
    await eventually(() => clock.advance(1).then(() => !node.has(garbage)), { intervalMs: 5 })
    expect([a, b, c].map((cid) => node.has(cid))).toEqual([true, true, true])
  })

  it('whose trash another release has not kept is not collected for one period', async () => {
    const { clock, node, start } = await machine({ isComplete: false })
    await using peer = await start()
    for (const cid of [a, garbage]) expect(await peer.holdsOf(cid)).toEqual([['unknown-age', GRACE_MS]])
    const deadline = clock.now() + GRACE_MS
    peer.runOutOfRoom()
    await eventually(() => clock.advance(1_000).then(() => !node.has(garbage)), { intervalMs: 1 })
    expect(clock.now()).toBeGreaterThanOrEqual(deadline)
  })
})

it('seven versions, one in each grace period, need room for nine, and the history has the deadline of each', async () => {
  const ipfs = new FakeIpfs()
  const node = new DagIpfs(ipfs)
  const { cluster } = await virtualPeer({ ipfs, settings: { cluster: { autoGc: true, history: settings } } })
  const admin = cluster.viewOf('admin', ALL)
  const copies: number[] = []
  const cids: string[] = []
  for (let night = 0; night < 13; night++) {
    const endOfNight = now() + GRACE_MS
    const source: AddSource = { type: 'file', path: 'backup', content: once(`night ${night}`) }
    const upload = cluster.add(ReadableStream.from([source]), addOptions({ name: 'docs', keep: 7 }))
    const { cid = '', version = '' } = (await run(Array.fromAsync(upload))).at(-1) ?? {}
    cids.push(cid)
    copies.push(cids.filter((each) => node.has(each)).length)
    await reaches(admin, version, 'pinned')
    await pass(endOfNight - now())
  }
  expect(Math.max(...copies)).toBe(9)
  const [newest] = await cluster.operations()
  await run(flat(cluster.undo(newest?.operation ?? '')))
  await until(async () => expect(await cluster.operations()).toMatchObject({ 0: { isUndone: true } }))
})
