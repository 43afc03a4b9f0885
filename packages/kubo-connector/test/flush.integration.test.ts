import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rawBlock, stream } from '@cluster/connector-kit/testing'
import { pinOf } from '@cluster/interface'
import { ipfsHttpConfig, KuboConnector } from '@cluster/kubo-connector'
import { eventually, FakeKubo, MemoryLogger, VirtualClock } from '@cluster/testkit'
import * as dagCbor from '@ipld/dag-cbor'
import { CID } from 'multiformats/cid'
import { identity } from 'multiformats/hashes/identity'
import { describe, expect, it, onTestFinished, vi } from 'vitest'

const [a, b, c] = [rawBlock('a'), rawBlock('b'), rawBlock('c')]
/** Stands in for `sync`. It logs its arguments, waits while the file `hold` exists, and fails if `fail` does. */
const SYNC = `#!/bin/sh
cd "$(dirname "$0")"
echo "$*" >> calls
while [ -e hold ]; do sleep 0.01; done
if [ -e fail ]; then echo 'sync: Input/output error' >&2; exit 1; fi
`

async function open({ sync = false, isReachable = true } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'kubo flush-'))
  const at = (name: string) => join(folder, name)
  writeFileSync(at('sync'), SYNC, { mode: 0o755 })
  writeFileSync(at('calls'), '')
  mkdirSync(at('disk'))
  vi.stubEnv('PATH', `${folder}:${process.env.PATH}`)
  const fake = await FakeKubo.start({ everythingExists: true })
  const spec = { type: 'flatfs', path: 'blocks', sync }
  fake.config = { Datastore: { Spec: spec } }
  const config = ipfsHttpConfig.parse({ node_multiaddress: fake.api, ...(isReachable && { blocks_disk: at('disk') }) })
  const [log, clock] = [new MemoryLogger(), new VirtualClock()]
  const kubo = new KuboConnector({ config, log, clock })
  onTestFinished(async () => {
    await kubo.stop()
    await fake[Symbol.asyncDispose]()
    vi.unstubAllEnvs()
    rmSync(folder, { recursive: true })
  })
  const flushes = () => readFileSync(at('calls'), 'utf8').split('\n').slice(0, -1)
  return { kubo, fake, spec, log, clock, at, flushes }
}

it.each<[string, (kubo: KuboConnector) => Promise<void>]>([
  ['an upload', (kubo) => kubo.blockPut(stream([a]))],
  ['a pin', (kubo) => kubo.pin(pinOf(a.cid))],
  ['a batch of pins', (kubo) => kubo.pinLocal([b.cid])],
])('%s succeeds only if the disk has been flushed', async (_, write) => {
  const { kubo, at, flushes } = await open()
  await kubo.blockPut(stream([b]))
  writeFileSync(at('fail'), '')
  const message = expect.stringMatching(/cannot flush .*Input\/output error.*"sync": true.*restart Kubo/)
  await expect(write(kubo)).rejects.toMatchObject({ code: 'IPFS_FAILED', message })
  rmSync(at('fail'))
  await write(kubo)
  expect(flushes()).toEqual(Array(3).fill(`-f ${at('disk')}`))
})

it('flushes a download while it runs, and fails the pin if only that flush has failed', async () => {
  const { kubo, fake, at, flushes } = await open()
  fake.contents.set(a.cid, { type: 'missing', afterBlocks: 70 })
  writeFileSync(at('fail'), '')
  const pin = kubo.pin(pinOf(a.cid)).catch((err: unknown) => err)
  await eventually(() => flushes().length === 1)
  // Flushes run in turn, so the early one has ended with this one.
  await expect(kubo.blockPut(stream([b]))).rejects.toMatchObject({ code: 'IPFS_FAILED' })
  rmSync(at('fail'))
  fake.contents.delete(a.cid)
  expect(await pin).toMatchObject({ code: 'IPFS_FAILED', message: expect.stringContaining('cannot flush') })
  expect(flushes()).toHaveLength(3)
})

describe.each<[string, (kubo: KuboConnector) => Promise<void>]>([
  ['a pin', (kubo) => kubo.pin(pinOf(a.cid), { isOffline: true })],
  ['a batch of pins', (kubo) => kubo.pinLocal([a.cid])],
])('%s of an upload', (_, pin) => {
  const data = dagCbor.encode([CID.parse(a.cid)])
  const lease = { cid: CID.createV1(dagCbor.code, identity.digest(data)).toString(), data }
  const upload = (kubo: KuboConnector) => kubo.blockPut(stream([a, lease]), { pinsLast: true })

  it('needs no second flush', async () => {
    const { kubo, fake, flushes } = await open()
    await upload(kubo)
    await pin(kubo)
    expect([flushes().length, fake.repo.pins.get(a.cid)]).toEqual([1, 'recursive'])
  })

  it('is flushed if the upload was not', async () => {
    const { kubo, at } = await open()
    writeFileSync(at('fail'), '')
    await expect(upload(kubo)).rejects.toThrow('cannot flush')
    await expect(pin(kubo)).rejects.toThrow('cannot flush')
  })
})

it('flushes all disks if it cannot open the directory', async () => {
  const { kubo, at, flushes } = await open()
  rmSync(at('disk'), { recursive: true })
  await kubo.blockPut(stream([a]))
  expect(flushes()).toEqual([''])
})

it('the writes that end during a flush share the next one', async () => {
  const { kubo, fake, at, flushes } = await open()
  writeFileSync(at('hold'), '')
  const first = kubo.blockPut(stream([a]))
  await eventually(() => flushes().length === 1)
  const others = [b, c].map((block) => kubo.blockPut(stream([block])))
  await eventually(() => fake.repo.blockCount === 3)
  // Both responses precede this one.
  await kubo.id()
  rmSync(at('hold'))
  await Promise.all([first, ...others])
  expect(flushes()).toHaveLength(2)
})

it('flushes a disk although the config says sync, since Kubo may not have been restarted', async () => {
  const { kubo, flushes } = await open({ sync: true })
  await kubo.blockPut(stream([a]))
  expect(flushes()).toHaveLength(1)
})

it('leaves it to a Kubo that has started with sync, until its config changes', async () => {
  const { kubo, fake, clock, at, flushes } = await open({ sync: true, isReachable: false })
  vi.stubEnv('HOME', at('disk'))
  const inRepo = (name: string) => at(`disk/.ipfs/${name}`)
  fake.config.Identity = { PeerID: fake.id }
  mkdirSync(inRepo('blocks/AB'), { recursive: true })
  writeFileSync(inRepo('config'), JSON.stringify(fake.config))
  writeFileSync(inRepo('api'), fake.api)
  await kubo.blockPut(stream([a]))
  expect(flushes()).toEqual([])
  utimesSync(inRepo('api'), 0, 0)
  await clock.advance(60_000)
  await kubo.blockPut(stream([b]))
  expect(flushes()).toEqual([`-f ${inRepo('blocks')}`])
})

it('flushes all disks, and warns, if the blocks are on FUSE', async () => {
  const { kubo, log, at, flushes } = await open()
  const spy = vi.spyOn(fs, 'statfs').mockResolvedValue(Object.assign(await fs.statfs(at('disk')), { type: 0x65735546 }))
  syncBuiltinESMExports()
  onTestFinished(() => {
    spy.mockRestore()
    syncBuiltinESMExports()
  })
  await kubo.blockPut(stream([a]))
  const warnings = log.lines.filter(({ level }) => level === 'warn').map(({ text }) => text)
  expect([flushes(), warnings]).toEqual([[''], [expect.stringMatching(/FUSE.*"sync": true.*restart Kubo/)]])
})

it('warns once if it cannot reach the disk', async () => {
  const { kubo, log, clock, flushes } = await open({ isReachable: false })
  await kubo.blockPut(stream([a]))
  await clock.advance(60_000)
  await kubo.blockPut(stream([b]))
  const warnings = log.lines.filter(({ level }) => level === 'warn').map(({ text }) => text)
  expect([flushes(), warnings]).toEqual([[], [expect.stringContaining('a power failure may lose')]])
})
