import { ALL, account, cidsOf } from '@cluster/account-service/harness'
import { type AccountView, type AddOptions, type Operations, pinOf, SCOPES, type UploadPart } from '@cluster/interface'
import { parseCid } from '@cluster/runtime/forms'
import { addOptions, collect, FakeIpfs, file, flat, once, upload } from '@cluster/testkit'
import { run, until } from '@cluster/testkit/harness'
import { CarBufferWriter } from '@ipld/car'
import { CID } from 'multiformats/cid'
import { describe, expect, it } from 'vitest'
import { defaultSettings } from '../../src/node/default-settings.ts'
import { virtualPeer } from '../support/virtual-peer.ts'

const BACKUP = { name: 'papers', keep: 3, metadata: { 'pin-saved-from': 'laptop:/papers' } }
const DENIED = { code: 'ACCESS_DENIED' }
const INCOMPLETE = {
  code: 'BAD_REQUEST',
  message: expect.stringContaining('is incomplete: it lacks block'),
  data: { missingBlock: expect.any(String) },
}

const addPapers = async (api: Operations, options: Partial<AddOptions> = {}): Promise<string> => {
  const sources = upload(file('papers/lease', 'the lease'), file('papers/will', 'the will'))
  return (await run(collect(api.add(sources, addOptions(options))))).at(-1)?.cid ?? ''
}

/** A peer with the account `bob`, and the papers of another owner. Its node is embedded, unless it is like Kubo. */
async function withPapers({ owner = '', options = {} as Partial<AddOptions>, isKubo = false, isSwarm = false } = {}) {
  const ipfs = Object.assign(new FakeIpfs(), { canSearch: !isKubo }, isSwarm && { ownerOf: async () => undefined })
  const { cluster } = await virtualPeer({ ipfs })
  const bob = await account(cluster, 'bob')
  const root = await addPapers(owner === '' ? cluster : await account(cluster, owner), options)
  // The other block is a lease.
  const blocks = [...ipfs.blocks].filter(([cid]) => cid.startsWith('Qm')).map(([cid, data]) => ({ cid, data }))
  ipfs.paths.set(`/ipfs/${root}/lease`, blocks[0]?.cid ?? '')
  return { cluster, ipfs, bob, root, blocks }
}
type Scene = Awaited<ReturnType<typeof withPapers>>
type Blocks = Scene['blocks']

function addCar({ bob, root }: Scene, blocks: Blocks) {
  const writer = CarBufferWriter.createWriter(new ArrayBuffer(4_096), { roots: [parseCid(root)] })
  for (const { cid, data } of blocks) writer.write({ cid: parseCid(cid), bytes: data })
  return run(collect(bob.addCar(once(writer.close({ resize: true })), addOptions({ format: 'car' }))))
}

function addBlocks({ bob, root }: Scene, blocks: Blocks, options: Partial<AddOptions> = {}) {
  async function* parts(): AsyncGenerator<UploadPart> {
    yield { type: 'start', key: 'key' }
    for (const block of blocks) yield { type: 'block', ...block }
    yield { type: 'end', roots: [root] }
  }
  return run(Array.fromAsync(bob.addBlocks?.(parts(), addOptions(options)) ?? []))
}

/** Like the client, sends the root and what the peer asks for. Returns how many blocks that were. */
async function addIncrementally(scene: Scene, options: Partial<AddOptions> = {}): Promise<number> {
  const missing = await scene.bob.missingBlocks?.(scene.blocks.map(({ cid, data }) => ({ cid, size: data.length })))
  const sent = scene.blocks.filter(({ cid }) => cid === scene.root || missing?.includes(cid))
  await addBlocks(scene, sent, options)
  return sent.length
}

const withCodec = (cid: string, codec: number) => CID.createV1(codec, parseCid(cid).multihash).toString()

async function bulkPin(view: AccountView, cid: string) {
  async function* changes() {
    yield { type: 'pin', pin: pinOf(cid) } as const
  }
  const [result] = await flat(view.bulk?.(changes()))
  if (result?.error) throw result
}

const WAYS: Record<string, (scene: Scene) => Promise<unknown>> = {
  'its CID': ({ bob, root }) => bob.pin(pinOf(root)),
  'a direct pin': ({ bob, root }) => bob.pin(pinOf(root, { mode: 'direct' })),
  'its CIDv1': ({ bob, root }) => bob.pin(pinOf(withCodec(root, 0x70))),
  'its raw CID': ({ bob, root }) => bob.pin(pinOf(withCodec(root, 0x55))),
  'its path': ({ bob, root }) => bob.pinPath(`/ipfs/${root}`, pinOf(root)),
  'a path below it': ({ bob, root }) => bob.pinPath(`/ipfs/${root}/lease`, pinOf(root)),
  'a path below an IPNS name': ({ bob, root, ipfs }) => {
    ipfs.paths.set('/ipns/bob.example', root)
    return bob.pinPath('/ipns/bob.example/lease', pinOf(root))
  },
  'resolving a path': ({ bob, root }) => bob.resolve(`/ipfs/${root}/lease`),
  'unpinning a path, whose error has the CID': ({ bob, root }) => bob.unpinPath(`/ipfs/${root}/lease`),
  'a request': ({ bob, root }) => bob.requests.create({ cid: root }),
  'a named pin': ({ bob, root }) => bob.requests.set({ cid: root, name: 'mine' }),
  'a replacement': async ({ bob, root }) => {
    const { id } = await bob.requests.create({ cid: 'bafkqaaa' })
    return bob.requests.replace(id, { cid: root }).finally(() => bob.requests.remove(id))
  },
  'a bulk change': ({ bob, root }) => bulkPin(bob, root),
}

describe.each([
  ["an administrator's backup", { options: BACKUP }],
  ["an administrator's upload", {}],
  ["another account's upload", { owner: 'alice' }],
  ["another account's backup on Kubo", { owner: 'alice', options: BACKUP, isKubo: true }],
  ["an administrator's upload in a private swarm of Kubo", { isKubo: true, isSwarm: true }],
])('an account does not get %s', (_, given) => {
  it.each(Object.entries(WAYS))('by %s', async (_, take) => {
    const scene = await withPapers(given)
    await expect(run(take(scene))).rejects.toMatchObject(DENIED)
    expect(await cidsOf(scene.bob)).toEqual([])
  })

  it.each([0, 1])('by an upload with %i of its blocks', async (count) => {
    const scene = await withPapers(given)
    const blocks = scene.blocks.filter(({ cid }) => cid === scene.root).slice(0, count)
    await expect(addCar(scene, blocks)).rejects.toMatchObject(INCOMPLETE)
    await expect(addBlocks(scene, blocks)).rejects.toMatchObject(INCOMPLETE)
    await expect(addBlocks(scene, blocks, BACKUP)).rejects.toMatchObject(INCOMPLETE)
    expect(await cidsOf(scene.bob)).toEqual([])
  })
})

it('the bytes of a root block, uploaded as a file, do not open the files below it', async () => {
  const { bob, root, ipfs } = await withPapers()
  await run(
    collect(bob.add(upload(file('root', await ipfs.blockGet(root))), addOptions({ cidVersion: 1, rawLeaves: true }))),
  )
  expect(await cidsOf(bob)).toEqual([withCodec(root, 0x55)])
  await expect(run(bob.pin(pinOf(root)))).rejects.toMatchObject(DENIED)
})

it.each<[string, (scene: Scene) => Promise<unknown>]>([
  ['files', ({ bob }) => addPapers(bob)],
  ['a CAR file', (scene) => addCar(scene, scene.blocks)],
])('an account that sends the same bytes as %s owns them, and can name them', async (_, send) => {
  const scene = await withPapers({ options: BACKUP })
  await send(scene)
  await run(scene.bob.requests.set({ cid: scene.root, name: 'mine' }))
  await run(scene.bob.pinPath(`/ipfs/${scene.root}/lease`, pinOf(scene.root)))
  expect(await cidsOf(scene.bob)).toHaveLength(2)
})

it('an incremental upload of the same bytes is asked for all blocks once, and the next one only for changes', async () => {
  const scene = await withPapers({ options: BACKUP })
  await expect(addIncrementally(scene, BACKUP)).rejects.toMatchObject(INCOMPLETE)
  expect(await addIncrementally(scene, BACKUP)).toBe(3)
  expect(await addIncrementally(scene, BACKUP)).toBe(1)
})

it('an account can pin what another owner has pinned by its CID', async () => {
  const { cluster, bob } = await withPapers()
  const alice = await account(cluster, 'alice')
  const cids = ['QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn', 'QmbFMke1KXqnYyBBWxB74N4c5SBnJMVAiMNRcGu6x1AwQH']
  await run(cluster.pin(pinOf(cids[0] ?? '')))
  await run(alice.pin(pinOf(cids[1] ?? '')))
  for (const cid of cids) await run(bob.pin(pinOf(cid)))
  expect(await cidsOf(bob)).toEqual(cids)
})

describe.each(['', 'alice'])('during the grace period of what %j has removed', (owner) => {
  async function start() {
    const ipfs = Object.assign(new FakeIpfs(), { canSearch: true, canSpareRoots: true })
    const { cluster } = await virtualPeer({ ipfs, settings: { cluster: { ...defaultSettings.cluster, autoGc: true } } })
    return { cluster, bob: await account(cluster, 'bob'), api: owner === '' ? cluster : await account(cluster, owner) }
  }

  it('only its owner can pin an upload again', async () => {
    const { api, bob } = await start()
    const root = await addPapers(api)
    await run(api.unpin(root))
    await expect(run(bob.pin(pinOf(root)))).rejects.toMatchObject(DENIED)
    await expect(run(api.pin(pinOf(root)))).resolves.toMatchObject({ cid: root })
  })

  it('another account cannot pin a released version of a backup', async () => {
    const { cluster, api, bob } = await start()
    const root = await addPapers(api, { ...BACKUP, keep: 1 })
    await run(collect(api.add(upload(file('papers/will', 'the new will')), addOptions({ ...BACKUP, keep: 1 }))))
    await until(() => expect(cluster.pinGet(root)).rejects.toMatchObject({ code: 'PIN_NOT_FOUND' }))
    await expect(run(bob.pin(pinOf(root)))).rejects.toMatchObject(DENIED)
  })

  it('another account can pin what was pinned by its CID', async () => {
    const { api, bob } = await start()
    const cid = 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn'
    await run(api.pin(pinOf(cid)))
    await run(api.unpin(cid))
    await expect(run(bob.pin(pinOf(cid)))).resolves.toMatchObject({ cid })
  })
})

it('a plain upload to Kubo stays public', async () => {
  const { bob, root } = await withPapers({ isKubo: true })
  await expect(run(bob.pin(pinOf(root)))).resolves.toMatchObject({ cid: root })
})

it.each(['', 'alice'])('an upload of %j can be pinned while it is shared', async (owner) => {
  const { cluster, bob, root } = await withPapers({ owner })
  const api = owner === '' ? cluster : cluster.viewOf(owner, ALL)
  await run(api.pin(pinOf(root, { metadata: { 'pin-published': root } })))
  await until(() => bob.pinDryRun?.(pinOf(root)))
  await run(api.pin(pinOf(root, { metadata: { 'pin-published': '' } })))
  await expect(run(bob.pin(pinOf(root)))).rejects.toMatchObject(DENIED)
})

it('the version that a site serves can be pinned', async () => {
  const { cluster, bob, root } = await withPapers({ owner: 'alice', options: { name: 'blog', keep: 1 } })
  await run(Promise.resolve(cluster.viewOf('alice', ALL).sites?.set({ name: 'blog' })))
  await expect(run(bob.pin(pinOf(root)))).resolves.toMatchObject({ cid: root })
})

it('an administrator can pin any content for an account', async () => {
  const { cluster, bob, root } = await withPapers({ options: BACKUP })
  await run(cluster.viewOf('bob', SCOPES).pin(pinOf(root)))
  expect(await cidsOf(bob)).toEqual([root])
})
