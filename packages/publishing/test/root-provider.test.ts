import { IpfsPinStatus, type Pin, PinKey, PinType, pinOf } from '@cluster/interface'
import { Workers } from '@cluster/runtime'
import { MemoryLogger, VirtualClock } from '@cluster/testkit'
import * as dagPb from '@ipld/dag-pb'
import { UnixFS } from 'ipfs-unixfs'
import { CID } from 'multiformats/cid'
import { expect, it, onTestFinished } from 'vitest'
import { RENEW_MS, ROOTS_MAX, RootProvider } from '../src/providing/root-provider.ts'

const CHUNK = 'bafkqabtimvwgy3yk'
const FILE = dagPb.encode({ Data: new UnixFS({ type: 'file' }).marshal(), Links: [{ Hash: CID.parse(CHUNK) }] })
const BACKUP = Buffer.from('{"backup":{"format":4,"pins":0,"sha256":"00"}}\n')
const UPLOAD = { metadata: { [PinKey.uploadFor]: 'site' }, expireAt: 2n * 10n ** 18n }

const own = (cid: string, rest: Partial<Pin> = {}): Pin => ({ ...pinOf(cid), allocations: ['self'], ...rest })

async function started(initial: readonly Pin[] = [], blocks: Record<string, Uint8Array | undefined> = {}) {
  const pins = new Map(initial.map((pin) => [pin.cid, pin]))
  const node = { isOnline: true, isBroken: false, attempts: 0, missing: new Set<string>(), announced: [] as string[] }
  const [clock, logger] = [new VirtualClock(), new MemoryLogger()]
  const workers = new Workers({ clock, logger }).group()
  const provider = new RootProvider({
    workers,
    self: 'self',
    state: {
      get: async (cid) => pins.get(cid),
      async *list() {
        yield [...pins.values()]
      },
    },
    ipfs: {
      pinLsCid: async ({ cid }) => (node.missing.has(cid) ? IpfsPinStatus.unpinned : IpfsPinStatus.recursive),
      async provide(cid) {
        node.attempts++
        if (!node.isOnline) throw new Error('no DHT node answered')
        node.announced.push(cid)
      },
    },
    hasExpired: async ({ name }) => name === 'expired',
    isTakenDown: async () => node.isBroken && Promise.reject(new Error('input/output error')),
    readBlock: async (_, cid) => (cid in blocks ? blocks[cid] : Buffer.from('content')),
    clock,
    logger,
  })
  onTestFinished(() => workers.stop())
  await workers.start()
  await clock.advance(0)
  const commit = (pin: Pin) => {
    pins.set(pin.cid, pin)
    provider.apply([{ type: 'pin', index: 1, pin }])
    return clock.advance(0)
  }
  return { provider, pins, node, clock, logger, workers, commit }
}

it('announces no pin that has expired, although it is still stored', async () => {
  const { node } = await started([own('a', { name: 'expired' }), own('b')])
  expect(node.announced).toEqual(['b'])
})

it('announces a root once it is held, renews it, and stops after an unpin', async () => {
  const { provider, pins, node, clock, commit } = await started()
  node.missing.add('a')
  await commit(own('a'))
  expect(node.announced).toEqual([])
  node.missing.clear()
  provider.consider('a')
  await clock.advance(0)
  expect(node.announced).toEqual(['a'])
  await commit(own('a', { name: 'edited' }))
  await clock.advance(RENEW_MS)
  pins.clear()
  await clock.advance(3 * RENEW_MS)
  expect(node.announced).toEqual(['a', 'a'])
})

it.each<[string, Partial<Pin>]>([
  ['a site', { metadata: { [PinKey.record]: 'a', [PinKey.recordKind]: 'site' } }],
  ['a takedown', { metadata: { [PinKey.record]: 'a' } }],
  ['a denylist', { metadata: { [PinKey.record]: 'a', [PinKey.recordKind]: 'list' } }],
  ['a shard', { type: PinType.shard }],
  ['a cluster DAG', { type: PinType.clusterDag }],
  ['a temporary upload', UPLOAD],
  ["another peer's pin", { allocations: ['other'] }],
  ['what only IPFS pins, such as a lease node', { cid: 'b' }],
])('does not announce %s', async (_, rest) => {
  const { provider, node, clock } = await started([own('a', rest), own('b')])
  provider.consider('a')
  await clock.advance(0)
  expect(node.announced).toEqual(['b'])
})

it.each([
  ['a small backup', { a: BACKUP }, []],
  ['a backup in chunks', { a: FILE, [CHUNK]: BACKUP }, []],
  ['an unreadable file', { a: FILE, [CHUNK]: undefined }, []],
  ['another file', { a: FILE }, ['a']],
])('judges %s by its content', async (_, blocks, announced) => {
  expect((await started([own('a')], blocks)).node.announced).toEqual(announced)
})

it('announces sharded content, and an upload that has become a version', async () => {
  const { node, commit } = await started([own('b', UPLOAD)])
  node.missing.add('a')
  await commit(own('a', { type: PinType.meta, allocations: ['other'] }))
  await commit(own('b'))
  expect(node.announced).toEqual(['a', 'b'])
})

it('backs off and warns once during an outage, and then announces what is still pinned', async () => {
  const { pins, node, clock, logger, workers, commit } = await started()
  node.isOnline = false
  for (const cid of ['a', 'b']) await commit(own(cid))
  await clock.advance(3_600_000)
  expect(node.attempts).toBeLessThan(30)
  expect(logger.lines).toHaveLength(1)
  expect(workers.failures).toEqual([])
  pins.delete('a')
  node.isOnline = true
  await clock.advance(600_000)
  expect(node.announced).toEqual(['b'])
})

it('reports any other error as a failure of its worker, until a root is announced', async () => {
  const { node, clock, workers, commit } = await started()
  node.isBroken = true
  await commit(own('a'))
  await clock.advance(60_000)
  expect(workers.failures).toMatchObject([{ name: 'announcing pins', runs: 3, lastError: 'input/output error' }])
  node.isBroken = false
  await clock.advance(60_000)
  expect([node.announced, workers.failures]).toEqual([['a'], []])
})

it('renews a limited number of roots, and says so', async () => {
  const { node, logger } = await started(Array.from({ length: ROOTS_MAX + 1 }, (_, i) => own(`${i}`)))
  expect(node.announced).toHaveLength(ROOTS_MAX)
  expect(JSON.stringify(logger.lines)).toContain(`more than ${ROOTS_MAX} pins`)
})
