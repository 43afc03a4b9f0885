import { type AddOptions, ClusterError } from '@cluster/interface'
import { DagIpfs } from '@cluster/replica/harness'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { dagOf } from '../../sim/dag.ts'
import { addDag, UPLOAD_KINDS, type UploadKind } from '../../sim/uploads.ts'
import { World } from '../../support/world.ts'

let world: World
let nodes: DagIpfs[]
afterEach(() => world.stop())

const dag = await dagOf('copies', 5)
const factor = (count: number) => ({ replicationFactorMin: count, replicationFactorMax: count })
/** Only of the first two peers: the node of a crashed peer goes on fetching in this world. */
const copies = () => nodes.slice(0, 2).filter((node) => node.has(dag.cid)).length
const add = (kind: UploadKind, options: Partial<AddOptions> = {}) =>
  world.run(addDag(world.first.cluster, dag, options, { kind }), 15_000)

it.each([-1, 2])(
  'with factor %i, an upload fails if its receiver is removed while it waits for copies',
  async (count) => {
    world = await World.start(3, { disableRepinning: true })
    nodes = [...world.peers.values()].map(({ ipfs }) => new DagIpfs(ipfs))
    for (const node of nodes) node.connectTo(nodes)
    await world.clock.advance(2_000)
    const [receiver, third] = [world.peer(1), world.peer(2)]
    const broken = new ClusterError('IPFS_FAILED', { why: 'input/output error' })
    const { promise: fetching, resolve: endFetch } = Promise.withResolvers<void>()
    for (const { ipfs } of [world.first, third]) {
      const pin = ipfs.pin.bind(ipfs)
      vi.spyOn(ipfs, 'pin').mockImplementation((...args) =>
        args[0].cid === dag.cid
          ? fetching.then(() => (count < 0 ? Promise.reject(broken) : pin(...args)))
          : pin(...args),
      )
    }
    const committed = new Promise((resolve) => receiver.state.onChange(resolve))
    const options = { ...factor(count), userAllocations: [receiver.id, third.id] }
    const adding = addDag(receiver.cluster, dag, options, { kind: 'local' })
    const failed = expect(adding).rejects.toThrow(count < 0 ? 'removed from the cluster' : 'only 1 of 2')
    await world.run(committed)
    await world.clock.advance(1_000)
    world.members.splice(world.members.indexOf(receiver.id), 1)
    endFetch()
    await world.run(failed, 120_000)
  },
)

describe.each([
  ['with a leader', false],
  ['without a leader', true],
])('%s', (_, isLeaderless) => {
  async function start(count: number) {
    world = await World.start(count, { disableRepinning: true }, [], { isLeaderless })
    nodes = [...world.peers.values()].map(({ ipfs }) => new DagIpfs(ipfs))
    for (const node of nodes) node.connectTo(nodes)
    await world.clock.advance(2_000)
  }

  async function stop(index: number) {
    const { sync, peers } = world.first.deps.consensus
    const before = peers.storagePeers()
    Object.assign(sync ?? {}, { offlinePeers: () => before.filter((peer) => !peers.storagePeers().includes(peer)) })
    world.crash(index)
    await world.clock.advance(60_000)
  }

  async function fill(index: number) {
    world.peer(index).ipfs.repo = { repoSize: 10n ** 12n, storageMax: 10n ** 12n }
    await world.clock.advance(31_000)
  }

  /** No other peer has noticed this when the upload starts. */
  function breakDisk(index: number) {
    const { ipfs } = world.peer(index)
    const error = new ClusterError('IPFS_FAILED', { why: 'input/output error' })
    vi.spyOn(ipfs, 'blockPut').mockRejectedValue(error)
    vi.spyOn(ipfs, 'pin').mockRejectedValue(error)
  }

  // Sharding needs the conditional writes of a leader.
  describe.each(UPLOAD_KINDS.filter((kind) => !isLeaderless || kind !== 'sharded'))('an upload of kind %s', (kind) => {
    it.each([
      ['is off', stop, 'down'],
      ['is full', fill, 'full'],
      ['cannot write', breakDisk, 'input/output error'],
    ])('for all peers stays pinned, and reports its single copy, if the second %s', async (_, fail, cause) => {
      await start(2)
      await fail(1)
      const { singleCopy } = await add(kind)
      expect(singleCopy).toMatch(new RegExp(`on peer0; peer1 has none \\(.*${cause}.*\\)\\. Fix: keep the original`))
      expect(world.first.state.pins.has(dag.cid)).toBe(true)
    })

    it('fails if it misses its minimum', async () => {
      await start(2)
      breakDisk(1)
      await expect(add(kind, factor(2))).rejects.toThrow(/only 1 of 2 required copies.*peer1.*input\/output error/)
    })

    it.each([
      ['all peers', {}],
      ['factor 2', factor(2)],
    ])('has two copies when it succeeds on two of three peers: %s', async (_, options) => {
      await start(3)
      await stop(2)
      expect((await add(kind, options)).singleCopy).toBeUndefined()
      expect(copies()).toBe(2)
    })
  })

  it.each([
    ['a single peer', 1, {}],
    ['factor 1', 2, factor(1)],
    ['content that is not pinned', 2, { noPin: true }],
  ])('one copy is enough for %s', async (_, peers, options) => {
    await start(peers)
    if (peers > 1) await stop(1)
    expect((await add('plain', options)).singleCopy).toBeUndefined()
  })

  it('pins nothing if the upload is known to miss its minimum', async () => {
    await start(2)
    breakDisk(1)
    await expect(add('plain', factor(2))).rejects.toThrow('the upload was not pinned')
    expect(world.first.state.count).toBe(0)
  })

  it('repeating an upload reports its single copy again', async () => {
    await start(2)
    await stop(1)
    await add('incremental')
    expect((await add('incremental')).singleCopy).toContain('peer1')
  })

  it('an upload waits for the minimum of the pin that it meets', async () => {
    await start(3)
    await add('plain', factor(3))
    await add('plain', factor(1))
    await stop(2)
    await expect(add('plain', factor(1))).rejects.toThrow(/of 3 required copies.*peer2 has none/)
  })

  it('counts the copy that a full peer has from an earlier upload', async () => {
    await start(2)
    await add('plain')
    await fill(1)
    expect((await add('incremental')).singleCopy).toBeUndefined()
  })

  it('a peer that has just returned fetches the second copy', async () => {
    await start(2)
    await stop(1)
    world.revive(1)
    expect((await add('plain')).singleCopy).toBeUndefined()
    expect(copies()).toBe(2)
  })

  it('a local upload waits for as long as the second peer fetches it', async () => {
    await start(2)
    const { ipfs } = world.peer(1)
    const { pin } = ipfs
    const fetched = Promise.withResolvers<void>()
    vi.spyOn(ipfs, 'pin').mockImplementation((...args) => fetched.promise.then(() => pin(...args)))
    const onAdded = vi.fn()
    const adding = addDag(world.first.cluster, dag, {}, { kind: 'local' }).finally(onAdded)
    await world.clock.advance(30_000)
    expect(onAdded).not.toHaveBeenCalled()
    fetched.resolve()
    expect((await world.run(adding)).singleCopy).toBeUndefined()
    expect(copies()).toBe(2)
  })
})
