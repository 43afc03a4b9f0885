import { ALL, account, ROOT, reaches } from '@cluster/account-service/harness'
import {
  defaultPinOptions,
  type Operations,
  type Pin,
  type PinCallOptions,
  PinKey,
  pinOf,
  type ResolveNameOptions,
  SCOPES,
} from '@cluster/interface'
import { addOptions, cidOf, FakeIpfs, flat, once } from '@cluster/testkit'
import { until } from '@cluster/testkit/harness'
import { describe, expect, it } from 'vitest'
import { backupOf } from '../accounts/support.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

const [a, b] = [cidOf('a'), cidOf('b')]

/** A node that has lost all content, so that every pin stalls. */
class EmptyIpfs extends FakeIpfs {
  canSearch = true
  readonly calls = new Map<string, PinCallOptions>()

  /** Whether the directories of the last path could be searched for. */
  isPathSearched = false

  override async resolve(path: string, options?: ResolveNameOptions): Promise<string> {
    this.isPathSearched = (await options?.maySearch?.(path.split('/')[2] ?? '')) ?? false
    return super.resolve(path)
  }

  override pin(pin: Pin, options: PinCallOptions = {}): Promise<void> {
    if (options.maySearch) this.stuck.add(pin.cid)
    if (!options.isOffline) this.calls.set(pin.cid, options)
    return super.pin(pin, options)
  }
}

async function setUp() {
  const ipfs = new EmptyIpfs()
  Object.assign(ipfs, { pinLocal: undefined })
  const { cluster } = await virtualPeer({ ipfs })
  const maySearch = async (cid: string) => {
    await until(() => ipfs.calls.get(cid)?.signal?.aborted === false)
    return ipfs.calls.get(cid)?.maySearch?.()
  }
  return { cluster, ipfs, maySearch, alice: await account(cluster, 'alice') }
}

async function upload(api: Operations): Promise<string> {
  const sources = ReadableStream.from([{ type: 'file', path: 'file', content: once('secret') } as const])
  const [added] = await Array.fromAsync(api.add(sources, addOptions({ metadata: { [PinKey.search]: 'auto' } })))
  return added?.cid ?? ''
}

describe.each(['cluster', 'alice'] as const)('through %s', (who) => {
  it('a pin by CID is searched for, also when it is repeated, or removed and made again', async () => {
    const { [who]: api, maySearch } = await setUp()
    await api.pin(pinOf(a))
    expect(await maySearch(a)).toBe(true)
    await api.pin(pinOf(a, { name: 'again' }))
    expect(await maySearch(a)).toBe(true)
    await api.unpin(a)
    await api.pin(pinOf(a))
    expect(await maySearch(a)).toBe(true)
  })

  it('an upload is not searched for, even after a pin or edit, until its owner says so', async () => {
    const peer = await setUp()
    const { [who]: api, cluster, maySearch } = peer
    const cid = await upload(api)
    expect(await maySearch(cid)).toBe(false)
    await cluster.pin(pinOf(a))
    await cluster.pin(pinOf(cid, { pinUpdate: a }))
    await cluster.viewOf('alice', SCOPES).pin(pinOf(cid))
    await flat(api.editPins?.({ cids: [cid] }, { name: 'edited' }))
    expect(await maySearch(cid)).toBe(false)
    await flat(api.editPins?.({ cids: [cid] }, { metadata: { [PinKey.search]: 'always' } }))
    expect(await maySearch(cid)).toBe(true)
  })

  it.each([`/ipfs/${b}/file`, '/ipns/docs.example/file'])(
    '%s is searched for, unless it is only read',
    async (path) => {
      const { [who]: api, ipfs, maySearch } = await setUp()
      ipfs.paths.set(path, a).set('/ipns/docs.example', b)
      await api.pinPath(path, defaultPinOptions())
      expect([ipfs.isPathSearched, await maySearch(a)]).toEqual([true, true])
      await api.resolve(path)
      expect(ipfs.isPathSearched).toBe(false)
      await api.unpinPath(path)
      expect(ipfs.isPathSearched).toBe(true)
    },
  )

  it('a path does not reveal the upload at its root', async () => {
    const { [who]: api, ipfs } = await setUp()
    const path = `/ipfs/${await upload(api)}/file`
    ipfs.paths.set(path, a)
    await api.pinPath(path, defaultPinOptions())
    expect(ipfs.isPathSearched).toBe(false)
  })

  it('a pin that was made on a private node is searched for once the node is fetching', async () => {
    const { [who]: api, ipfs, maySearch } = await setUp()
    Object.assign(ipfs, { canSearch: false, access: {} })
    await api.pin(pinOf(a))
    ipfs.canSearch = true
    expect(await maySearch(a)).toBe(true)
  })

  it('pinning again through a peer with Kubo keeps the mark', async () => {
    const { [who]: api, ipfs, maySearch } = await setUp()
    await api.pin(pinOf(a))
    ipfs.canSearch = false
    await api.pin(pinOf(a, { name: 'again' }))
    expect(await maySearch(a)).toBe(true)
  })

  it('the command that allows a search selects the owner of the pin', async () => {
    const { [who]: api, cluster, maySearch } = await setUp()
    const cid = await upload(api)
    await maySearch(cid)
    const command = `\`ipfs-cluster-ctl ${who === 'alice' ? '--account alice ' : ''}pin edit ${cid} `
    await until(async () => expect((await cluster.explain(cid)).peers[0]?.fix).toContain(command))
  })
})

it('a restore without the history still tells versions of uploads from versions by CID', async () => {
  const [old, fresh] = [await setUp(), await setUp()]
  const { requests } = old.cluster.viewOf('admin', ALL)
  const cid = await upload(old.cluster)
  await requests.set({ cid, name: 'ours' })
  await requests.set({ cid: a, name: 'theirs' })
  await old.cluster.unpin(cid)
  await old.cluster.pin(pinOf(b))
  await flat(fresh.cluster.restore(once(await backupOf(old.cluster)), ROOT))
  expect(await Promise.all([cid, a, b].map(fresh.maySearch))).toEqual([false, true, true])
})

it('an undo does not make an upload a pin by CID', async () => {
  const { cluster } = await setUp()
  const cid = await upload(cluster)
  await cluster.unpin(cid)
  const [entry] = await flat(cluster.history())
  await flat(cluster.undo(entry?.operation ?? '', ROOT))
  expect((await cluster.pinGet(cid)).metadata).toEqual({})
})

it('an update neither marks an upload, nor keeps a new CID from being searched for', async () => {
  const { cluster, maySearch } = await setUp()
  const cid = await upload(cluster)
  await cluster.pin(pinOf(a, { metadata: { [PinKey.search]: 'always' } }))
  await cluster.pin(pinOf(cid, { pinUpdate: a }))
  await cluster.pin(pinOf(b, { pinUpdate: cid }))
  expect(await Promise.all([cid, b].map(maySearch))).toEqual([false, true])
})

it('a client declines the mark with `never`, which is not stored', async () => {
  const { cluster, maySearch } = await setUp()
  expect((await cluster.pin(pinOf(a, { metadata: { [PinKey.search]: 'never' } }))).metadata).toEqual({})
  expect(await maySearch(a)).toBe(false)
})

it('content that was never fetched is a warning, and a lost upload is critical', async () => {
  const { cluster, alice, maySearch } = await setUp()
  const conditions = async () => {
    await until(async () => (await cluster.replicaHealth()).faults?.inProgress === undefined)
    return (await cluster.overview()).conditions
      ?.filter(({ name }) => name.startsWith('ClusterPins'))
      .map(({ severity, summary }) => `${severity}: ${summary}`)
  }
  await cluster.pin(pinOf(a))
  await alice.pin(pinOf(b))
  await Promise.all([a, b].map(maySearch))
  expect(await conditions()).toEqual(['warning: 2 pins are not fetched yet'])
  await maySearch(await upload(cluster))
  expect(await conditions()).toEqual(['critical: 1 pin is unavailable', 'warning: 2 pins are not fetched yet'])
})

it('a node without `network` stores no mark, and an account sees none', async () => {
  const { cluster, alice, ipfs } = await setUp()
  expect((await alice.requests.create({ cid: b })).metadata).toEqual({})
  await alice.pin(pinOf(b, { metadata: { k: 'v' } }))
  expect((await cluster.viewOf('alice', ['pin', 'read']).pin(pinOf(b))).metadata).toEqual({ k: 'v' })
  ipfs.canSearch = false
  expect((await cluster.pin(pinOf(a))).metadata).toEqual({})
})

it('a quota stops a download of unknown size', async () => {
  const { cluster, ipfs, maySearch } = await setUp()
  const bob = await account(cluster, 'bob', { bytes: 1_000 })
  const { id } = await bob.requests.create({ cid: a })
  expect(await maySearch(a)).toBe(true)
  ipfs.calls.get(a)?.onProgress?.({ blocks: 2, bytes: 2_000 })
  await reaches(bob, id, 'failed')
  await until(() => ipfs.calls.get(a)?.signal?.aborted === true)
})
