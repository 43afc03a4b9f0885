import { createCipheriv, hash } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { createClient } from '@cluster/rest-api/client'
import { eventually } from '@cluster/testkit'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { TestCluster } from '../src/cluster.ts'
import { CTL, startCommand } from '../src/command.ts'
import { CountingProxy } from '../src/counting-proxy.ts'
import type { Peer } from '../src/peer.ts'

const MIB = 1024 * 1024
const CHUNK = 262_144

const noise = (seed: string, bytes: number): Buffer =>
  createCipheriv('aes-256-ctr', hash('sha256', seed, 'buffer'), Buffer.alloc(16)).update(Buffer.alloc(bytes))

let cluster: TestCluster
let first: Peer
let second: Peer

beforeAll(async () => {
  cluster = await TestCluster.create()
  first = await cluster.addPeer()
  second = await cluster.addPeer()
  await cluster.startFixed()
})
afterAll(() => cluster?.[Symbol.asyncDispose]())

const startAdd = (proxy: CountingProxy, args: readonly string[]) =>
  startCommand(CTL, ['--host', proxy.host, 'add', '-Q', '--cid-version', '1', ...args])

/** Runs `add`, and also returns the number of bytes that it sent. */
async function add(peer: Peer, args: readonly string[]) {
  await using proxy = await CountingProxy.to(peer.setup.ports.rest)
  return { ...(await startAdd(proxy, args).ended), bytes: proxy.bytes }
}

/** Waits until the peer has all chunks of `data`. It verifies what it is asked for, so each poll names one chunk. */
async function untilStored(peer: Peer, data: Buffer): Promise<void> {
  const blocks = Array.from({ length: data.length / CHUNK }, (_, i) => {
    const digest = hash('sha256', data.subarray(i * CHUNK, (i + 1) * CHUNK), 'hex')
    return { cid: `f01551220${digest}`, size: CHUNK }
  })
  for (const block of blocks)
    await eventually(async () => {
      const response = await fetch(`${peer.restUrl}/blocks/missing`, {
        method: 'POST',
        body: JSON.stringify({ blocks: [block] }),
      })
      expect(await response.json()).toEqual({ missing: [] })
    })
}

const download = async (peer: Peer, path: string) =>
  hash('sha256', await buffer(createClient({ host: peer.restUrl }).cat(`/ipfs/${path}`)))

async function restart(...peers: readonly Peer[]): Promise<void> {
  await Promise.all(peers.map((peer) => peer.stop()))
  for (const peer of peers) peer.start()
  await Promise.all(peers.map((peer) => peer.ready()))
}

/** Interrupts an upload through `from` at four fifths, and repeats it through `to`. */
async function expectResumed(from: Peer, to: Peer, cause: 'network' | 'signal', meanwhile: () => Promise<unknown>) {
  const data = noise('large', 50 * MIB)
  const path = join(cluster.folder, 'large')
  writeFileSync(path, data)
  await using proxy = await CountingProxy.to(from.setup.ports.rest)
  // The peer stores whole batches of 8 MiB.
  proxy.limit = 41 * MIB
  const running = startAdd(proxy, [path])
  await untilStored(from, data.subarray(0, 40 * MIB))
  if (cause === 'signal') await running.interrupt()
  proxy.breakConnections()
  const stderr = expect.stringContaining('run the same command again')
  expect(await running.ended).toMatchObject({ code: cause === 'signal' ? null : 1, stderr })
  expect(await from.ctlOk('pin', 'ls')).toBe('')

  await meanwhile()
  const repeated = await add(to, [path])
  expect(repeated, to.tail()).toMatchObject({ code: 0, stderr: '' })
  expect(repeated.bytes).toBeLessThan(11 * MIB)
  expect(await download(from, repeated.stdout.trim())).toBe(hash('sha256', data))
}

it('an interrupted upload resumes through another peer, after a garbage collection and a restart', () =>
  expectResumed(first, second, 'network', () => first.ctlOk('ipfs', 'gc').then(() => restart(first, second))))

// A peer that is not alone collects no garbage for a minute after its start.
it('an interrupted upload resumes after a restart and a garbage collection', async () => {
  await using other = await TestCluster.create()
  const peer = await other.addPeer()
  await other.startFixed()
  await expectResumed(peer, peer, 'signal', () => restart(peer).then(() => peer.ctlOk('ipfs', 'gc')))
})

it('after one of 3,000 files has changed, add -r sends about that file', async () => {
  const folder = join(cluster.folder, 'files')
  const pathOf = (i: number) => `${i % 30}/${i}`
  for (let i = 0; i < 30; i++) mkdirSync(join(folder, String(i)), { recursive: true })
  for (let i = 0; i < 3_000; i++) writeFileSync(join(folder, pathOf(i)), noise(String(i), 10_000))
  expect((await add(first, ['-r', folder])).bytes).toBeGreaterThan(30e6)

  const changed = noise('changed', 1e6)
  writeFileSync(join(folder, pathOf(7)), changed)
  const { stdout, bytes } = await add(first, ['-r', folder])
  // Each file still costs its question and its line of output.
  expect(bytes).toBeLessThan(changed.length + 3_000 * 250)
  expect(await download(second, `${stdout.trim()}/${pathOf(7)}`)).toBe(hash('sha256', changed))
})
