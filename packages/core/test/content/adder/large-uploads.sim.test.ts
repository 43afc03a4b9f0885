import { account } from '@cluster/account-service/harness'
import { keyOf } from '@cluster/connector-kit'
import {
  type AddOptions,
  type Block,
  ClusterError,
  type IpfsConnector,
  type Operations,
  TrackerStatus,
  type UploadPart,
} from '@cluster/interface'
import { DagIpfs, LEASE_MS } from '@cluster/replica/harness'
import { parseCid } from '@cluster/runtime/forms'
import { addOptions, collect, file, settle, upload } from '@cluster/testkit'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { contentOf, type Dag, dagOf, inMib, MIB, OVERHEAD } from '../../support/large-dags.ts'
import { virtualPeer } from '../../support/virtual-peer.ts'
import { PEERS, World } from '../../support/world.ts'

const SIZE = 20 * MIB
const big = await dagOf(contentOf('big', SIZE))
const huge = await dagOf(contentOf('huge', 2 * SIZE))
const small = await dagOf(contentOf('small', 1_000))
const longer = await dagOf(Buffer.concat([big.data, contentOf('more', MIB / 2)]))

let world: World
let goPeer: string | undefined
let nodes: readonly [DagIpfs, DagIpfs, DagIpfs]
beforeEach(async () => {
  goPeer = undefined
  world = await World.start(3, {}, [], { tap: (client) => ({ ...client, isOurs: (peer) => peer !== goPeer }) })
  nodes = [new DagIpfs(world.peer(0).ipfs), new DagIpfs(world.peer(1).ipfs), new DagIpfs(world.peer(2).ipfs)]
  for (const node of nodes) node.connectTo(nodes)
  // Until the peers have measured the space of their new nodes.
  await world.clock.advance(1_000)
})
afterEach(() => world.stop())

const on = (...peers: number[]) => ({
  replicationFactorMin: peers.length,
  replicationFactorMax: peers.length,
  userAllocations: peers.map((i) => world.peer(i).id),
})
const disconnect = () => {
  for (const node of nodes) node.connectTo([])
}
const add = (dag: Dag, options: Partial<AddOptions> = {}) =>
  world.run(collect(world.first.cluster.add(upload(file('file', dag.data)), addOptions(options))))

/** Which nodes have a DAG after a collection of their own, at the moment at which its pin is written. */
function holdersAtCommit(dag: Dag, through = world.first): boolean[] {
  const seen: boolean[] = []
  const writes = writesOf(through)
  const logPin = writes.logPin.bind(writes)
  vi.spyOn(writes, 'logPin').mockImplementationOnce((...args) => {
    for (const node of nodes) node.collect()
    seen.push(...nodes.map((node) => node.has(dag.root)))
    return logPin(...args)
  })
  return seen
}

/** What writes the pin of an upload. */
function writesOf({ deps }: World['first']) {
  const writes = deps.consensus.conditionalWrites
  if (writes === undefined) throw new Error('expected conditional writes')
  return writes
}

interface Attempt {
  readonly through?: Operations
  readonly options?: Partial<AddOptions>
  /** The client stops after this many bytes. */
  readonly stopsAt?: number
  /** What the client sends, instead of what is missing. */
  readonly sends?: (block: Block) => boolean
}

/** Does what a client does, and returns the number of bytes that it has sent. */
async function incremental(dag: Dag, { through = world.first.cluster, options, stopsAt, sends }: Attempt = {}) {
  const missing = await through.missingBlocks?.(dag.blocks.map(({ cid, data }) => ({ cid, size: data.length })))
  let bytes = 0
  async function* parts(): AsyncGenerator<UploadPart> {
    yield { type: 'start', key: dag.blocks[0]?.cid ?? '' }
    for (const block of dag.blocks.filter(sends ?? (({ cid }) => cid === dag.root || missing?.includes(cid)))) {
      if (stopsAt !== undefined && bytes >= stopsAt) {
        await new Promise<void>((resolve) => world.clock.schedule(1_000, resolve))
        throw new Error('interrupted')
      }
      yield { type: 'block', ...block }
      bytes += block.data.length
    }
    yield { type: 'end', roots: [dag.root] }
  }
  for await (const _ of through.addBlocks?.(parts(), addOptions(options)) ?? []);
  return bytes
}
const interrupt = (options: Partial<AddOptions> = {}) =>
  expect(world.run(incremental(big, { options, stopsAt: 17 * MIB }))).rejects.toThrow('interrupted')

describe('a large upload', () => {
  it('is stored on all nodes before its pin is written', async () => {
    const holders = holdersAtCommit(big)
    await add(big)
    expect(holders).toEqual([true, true, true])
    expect(nodes.map(({ putBytes }) => inMib(putBytes))).toEqual([20, 20, 20])
  })

  it('does not pass through the node of a peer that is not allocated', async () => {
    const holders = holdersAtCommit(big)
    await add(big, on(1, 2))
    expect(holders).toEqual([false, true, true])
    expect(nodes.map(({ putBytes }) => inMib(putBytes))).toEqual([0, 20, 20])
  })

  it('is sent without the blocks that a node has', async () => {
    await add(big)
    await add(longer)
    expect(nodes.map(({ putBytes }) => inMib(putBytes))).toEqual([20, 20, 20])
  })

  it('reaches the other peers if one fails midway', async () => {
    const { storeBatch } = world.peer(1).local
    vi.spyOn(world.peer(1).local, 'storeBatch').mockImplementationOnce(storeBatch).mockRejectedValue(new Error('lost'))
    const holders = holdersAtCommit(big)
    await add(big, on(1, 2))
    expect(holders).toEqual([true, false, true])
  })

  it('reaches the other peers if one freezes', async () => {
    world.frozen.add(PEERS[1])
    const holders = holdersAtCommit(big)
    await add(big, on(1, 2))
    expect(holders).toEqual([true, false, true])
  })

  it('is streamed to a peer that has no leases, such as a Go peer', async () => {
    const refusal = new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Upload.Begin' })
    vi.spyOn(world.peer(1).local, 'beginUpload').mockRejectedValue(refusal)
    await add(big)
    expect(nodes.map(({ putBytes }) => inMib(putBytes))).toEqual([20, 20, 20])
  })

  it('sends a block again that IPFS has collected since it was asked', async () => {
    vi.spyOn(world.peer(1).local, 'missingBlocks').mockImplementation(async (blocks) => new Uint8Array(blocks.length))
    const holders = holdersAtCommit(big)
    await add(big, on(1))
    expect(holders).toEqual([false, true, false])
  })

  it('leaves no pin but its own', async () => {
    await add(big)
    await settle()
    expect(nodes.map(({ fake }) => [...fake.pinned.keys()])).toEqual([[big.root], [big.root], [big.root]])
  })

  it('keeps nothing if it fails, since it cannot be resumed', async () => {
    vi.spyOn(writesOf(world.first), 'logPin').mockRejectedValueOnce(new Error('no commit'))
    await expect(add(big)).rejects.toThrow('no commit')
    await settle()
    expect(nodes.map(({ fake }) => fake.pinned.size)).toEqual([0, 0, 0])
  })

  it('is given up at once by a peer on which it does not fit, while it goes on elsewhere', async () => {
    const { ipfs } = world.peer(1)
    const full = new ClusterError('IPFS_NO_SPACE', { cid: '', why: 'no space left on device' })
    const { blockPut } = ipfs
    vi.spyOn(ipfs, 'blockPut').mockImplementationOnce(blockPut).mockRejectedValue(full)
    const pins: number[] = []
    vi.spyOn(writesOf(world.first), 'logPin').mockImplementationOnce(async () => void pins.push(ipfs.pinned.size))
    disconnect()
    await add(big)
    expect(pins).toEqual([0])
  })

  it.each([
    ['succeeds if its lease is renewed', false, /^added$/],
    ['fails if its only replica was given up', true, /has not confirmed that it has kept the blocks/],
  ])('%s while the pin is being written, as does a small one', async (_, isCutOff, outcome) => {
    const writes = writesOf(world.first)
    const logPin = writes.logPin.bind(writes)
    vi.spyOn(writes, 'logPin').mockImplementation(async (...args) => {
      using renewals = vi.spyOn(world.peer(1).local, 'storeBatch')
      if (isCutOff) renewals.mockRejectedValue(new Error('lost'))
      await new Promise<void>((resolve) => world.clock.schedule(61_000, resolve))
      await world.peer(1).cluster.repoGc({ local: true, isForced: true })
      return logPin(...args)
    })
    for (const dag of [big, small]) {
      expect(await add(dag, on(1)).then(() => 'added', String)).toMatch(outcome)
      expect(nodes[1].has(dag.root)).toBe(!isCutOff)
    }
  })
})

describe('while the memory for uploads is used up', () => {
  beforeEach(() => {
    for (const { deps } of world.peers.values()) deps.sender.memory.share().set(Number.MAX_SAFE_INTEGER / 2)
  })

  it('two peers upload to each other, in batches of about 1 MiB', async () => {
    const batches = [0, 1].map((i) => vi.spyOn(world.peer(i).local, 'storeBatch'))
    const through = (i: number, { data }: Dag) =>
      collect(world.peer(i).cluster.add(upload(file('file', data)), addOptions(on(1 - i))))
    await world.run(Promise.all([through(0, big), through(1, longer)]))
    expect([nodes[1].has(big.root), nodes[0].has(longer.root)]).toEqual([true, true])
    for (const { mock } of batches) expect(mock.calls.length).toBeGreaterThanOrEqual(SIZE / (1.25 * MIB))
  })

  it('an upload is allocated by its first MiB', async () => {
    using holdersOf = vi.spyOn(world.first.deps.sender, 'holdersOf')
    await add(big, { replicationFactorMin: 1, replicationFactorMax: 1 })
    expect(holdersOf.mock.calls[0]?.[0].reduce((sum, { size }) => sum + size, 0)).toBeLessThan(2 * MIB)
    expect(nodes.filter((node) => node.has(big.root))).toHaveLength(1)
  })

  it('an incremental upload is completed where IPFS cannot fetch', async () => {
    disconnect()
    await add(big, on(1))
    await world.run(incremental(longer, { options: on(2) }))
    expect(nodes[2].has(longer.root)).toBe(true)
  })
})

describe('a destination that stops during an upload', () => {
  /** Peer 1 stops when it is sent a batch. */
  function stopAtBatch(count: number): void {
    const { storeBatch } = world.peer(1).local
    let batches = 0
    vi.spyOn(world.peer(1).local, 'storeBatch').mockImplementation((...args) => {
      if (++batches < count) return storeBatch(...args)
      world.crash(1)
      return Promise.reject(new ClusterError('STOPPED', {}))
    })
  }
  const allocationsOf = ({ root }: Dag) => world.first.state.pins.get(root)?.allocations.toSorted()

  it('is replaced from memory if the upload has at most three batches, even if it was the only one', async () => {
    stopAtBatch(3)
    const holders = holdersAtCommit(big)
    await add(big, on(1))
    expect(allocationsOf(big)).toEqual(PEERS.filter((_, i) => holders[i]))
    expect(holders[1]).toBe(false)
  })

  it.each([
    ['fetches', () => {}],
    ['is sent', disconnect],
  ])('is replaced later by a peer that %s the content of the other', async (_, prepare) => {
    prepare()
    stopAtBatch(5)
    const holders = holdersAtCommit(huge)
    const lines = await add(huge, on(1, 2))
    expect(holders).toEqual([true, false, true])
    expect(allocationsOf(huge)).toEqual([PEERS[0], PEERS[2]])
    expect(lines.at(-1)?.allocations?.toSorted()).toEqual([PEERS[0], PEERS[2]])
  })

  it('is replaced in an incremental upload', async () => {
    await add(big, on(1, 2))
    stopAtBatch(1)
    const holders = holdersAtCommit(longer)
    await world.run(incremental(longer, { options: on(1, 2) }))
    expect(holders).toEqual([true, false, true])
    expect(allocationsOf(longer)).toEqual([PEERS[0], PEERS[2]])
  })

  it('fails the upload if it had the only copy of blocks that are no longer in memory', async () => {
    stopAtBatch(5)
    await expect(add(huge, on(1))).rejects.toThrow(/^failed to put block on all destinations.*Run the command again/)
    expect(world.first.state.count).toBe(0)
  })

  it('does not fail the upload if it has stored all blocks, and stops while the pin is being written', async () => {
    const writes = writesOf(world.first)
    const logPin = writes.logPin.bind(writes)
    vi.spyOn(writes, 'logPin').mockImplementationOnce((...args) => {
      world.crash(1)
      return logPin(...args)
    })
    await add(big, on(1))
    expect(allocationsOf(big)).toEqual([PEERS[1]])
    nodes[1].collect()
    expect(nodes[1].has(big.root)).toBe(true)
  })
})

describe('a small upload', () => {
  it('waits for one call to each destination', async () => {
    for (const name of ['missingBlocks', 'beginUpload', 'storeBatch', 'endUpload'] as const)
      vi.spyOn(world.peer(1).local, name).mockReturnValue(new Promise<never>(() => {}))
    const holders = holdersAtCommit(small)
    await collect(world.first.cluster.add(small.data, on(1)))
    expect(holders).toEqual([false, true, false])
  })

  it('is streamed to a peer that lacks that call', async () => {
    const refusal = new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Upload.StoreAll' })
    vi.spyOn(world.peer(1).local, 'storeAll').mockRejectedValue(refusal)
    const holders = holdersAtCommit(small)
    await add(small, on(1))
    expect(holders).toEqual([false, true, false])
  })
})

describe('an incremental upload', () => {
  it('sends only what has changed, also to peers that had none of it', async () => {
    await add(big, on(1))
    const holders = holdersAtCommit(longer)
    expect(await world.run(incremental(longer, { options: on(0, 2) }))).toBeLessThan(MIB / 2 + OVERHEAD)
    expect([holders[0], holders[2]]).toEqual([true, true])
  })

  it('is completed by the peer where IPFS cannot fetch', async () => {
    disconnect()
    await add(big, on(1))
    const holders = holdersAtCommit(longer)
    await world.run(incremental(longer, { options: on(2) }))
    expect(holders[2]).toBe(true)
  })

  it('reads nothing if its root is already pinned', async () => {
    await add(big)
    await settle()
    const pins = nodes.map(({ fake }) => vi.spyOn(fake, 'pin'))
    expect(await world.run(incremental(big))).toBeLessThan(OVERHEAD)
    const fetches = pins
      .flatMap(({ mock }) => mock.calls)
      .filter(([{ cid }, call]) => cid !== big.root && !call?.isOffline)
    expect(fetches).toEqual([])
  })

  it.each([
    ['a leaf', (block: Block) => block !== big.blocks[7]],
    ['all but the root', ({ cid }: Block) => cid === big.root],
    ['everything', () => false],
  ])('is not pinned if it leaves out %s, which no peer has', async (_, sends) => {
    await expect(world.run(incremental(big, { sends }))).rejects.toThrow(/the upload is incomplete: it lacks block Qm/)
    expect(world.first.state.count).toBe(0)
  })

  it.each([
    ['car', /the CAR file is incomplete: .* with no-pin$/],
    ['unixfs', /Fix: repeat the upload/],
  ] as const)('of format %s says what supplies a missing block', async (format, advice) => {
    const sends = (block: Block) => block !== big.blocks[7]
    await expect(world.run(incremental(big, { sends, options: { format } }))).rejects.toThrow(advice)
  })

  describe.each([
    ['all peers are up', false],
    ['one peer is down', true],
  ])('that leaves out a lost leaf while %s', (_, isOneDown) => {
    const leaf = big.blocks[7] as Block

    /** Peer 0 trusts the pin whose leaf it has lost, as an embedded node does until it notices. */
    beforeEach(async () => {
      await add(big, on(0))
      nodes[0].stored.delete(keyOf(parseCid(leaf.cid)))
      vi.spyOn(world.first.deps.blockStore, 'completeDags').mockResolvedValueOnce(true)
      if (isOneDown) world.crash(2)
    })
    const sends = ({ cid }: Block) => !big.blocks.some((old) => old.cid === cid)

    it('fails with that block, also if a destination has not noticed, and then repairs it', async () => {
      const options = on(0, 1)
      await expect(world.run(incremental(longer, { sends, options }))).rejects.toMatchObject({
        data: { missingBlock: leaf.cid },
      })
      expect(world.first.state.pins.has(longer.root)).toBe(false)
      await world.run(incremental(longer, { options }))
      expect([nodes[0].has(big.root), nodes[1].has(longer.root)]).toEqual([true, true])
    })
  })

  it('fails if the replacement of a destination turns out to need a lost leaf', async () => {
    await add(big, on(0))
    const leaf = big.blocks[7] as Block
    nodes[0].stored.delete(keyOf(parseCid(leaf.cid)))
    vi.spyOn(world.first.deps.blockStore, 'completeDags').mockResolvedValueOnce(true)
    vi.spyOn(world.peer(1).local, 'completeDags').mockRejectedValue(new ClusterError('STOPPED', {}))
    const sends = ({ cid }: Block) => !big.blocks.some((old) => old.cid === cid)
    await expect(world.run(incremental(longer, { sends, options: on(0, 1) }))).rejects.toMatchObject({
      data: { missingBlock: leaf.cid },
    })
  })

  it('is not pinned without its end, or with a block that does not match its CID', async () => {
    const [block] = big.blocks as [Block]
    const send = (...parts: UploadPart[]) =>
      collect(world.first.cluster.addBlocks(ReadableStream.from([{ type: 'start', key: '' }, ...parts]), addOptions()))
    await expect(send({ type: 'block', ...block })).rejects.toThrow('cut short')
    const forged = { type: 'block', cid: block.cid, data: Uint8Array.of(1) } as const
    await expect(send(forged, { type: 'end', roots: [block.cid] })).rejects.toThrow('does not match its hash')
    expect(world.first.state.count).toBe(0)
  })

  it('is resumed through another peer after garbage collection, and then keeps nothing else', async () => {
    await interrupt()
    await world.clock.advance(LEASE_MS / 2_000)
    await world.run(world.first.cluster.repoGc())
    const holders = holdersAtCommit(big, world.peer(2))
    expect(inMib(await world.run(incremental(big, { through: world.peer(2).cluster })))).toBe(4)
    expect(holders).toEqual([true, true, true])
    await settle()
    expect(nodes.map(({ fake }) => [...fake.pinned.keys()])).toEqual([[big.root], [big.root], [big.root]])
  })

  it('is given up after a day', async () => {
    await interrupt(on(1))
    const collectAfter = async (ms: number) => {
      world.clock.skip(ms)
      await world.clock.advance(61_000)
      await world.run(world.peer(1).cluster.repoGc({ local: true }))
      return inMib(nodes[1].bytes)
    }
    expect([await collectAfter(LEASE_MS - 600_000), await collectAfter(600_000)]).toEqual([16, 0])
  })

  it('is given up by a forced collection once it is idle', async () => {
    await interrupt(on(1))
    const collect = () => world.run(world.peer(1).cluster.repoGc({ local: true, isForced: true }))
    await collect()
    expect(inMib(nodes[1].bytes)).toBe(16)
    await world.clock.advance(61_000)
    await collect()
    expect(nodes[1].bytes).toBe(0)
  })

  it('does not hold up a collection if IPFS cannot unpin it', async () => {
    await interrupt(on(1))
    const { ipfs, cluster } = world.peer(1)
    for (const cid of ipfs.pinned.keys()) ipfs.failingUnpins.set(cid, new Error('no space left on device'))
    await world.clock.advance(61_000)
    expect(await world.run(cluster.repoGc({ local: true, isForced: true }))).toMatchObject([{ error: '' }])
  })

  it('replaces a block that a power cut has truncated', async () => {
    await interrupt(on(0))
    nodes[0].stored.set(keyOf(parseCid(big.blocks[3]?.cid ?? '')), new Uint8Array())
    await world.run(incremental(big, { options: on(0) }))
    expect(nodes[0].has(big.root)).toBe(true)
  })

  it.each([
    ['a new version', () => world.run(incremental(longer, { options: on(1) }))],
    ['the same content', () => world.run(incremental(big))],
    ['a plain add', () => add(big)],
  ])('replaces a truncated block that another peer has intact, for %s', async (_, addAgain) => {
    await add(big)
    const { cid, data } = big.blocks[3] as Block
    nodes[1].stored.set(keyOf(parseCid(cid)), new Uint8Array())
    await addAgain()
    expect(nodes[1].stored.get(keyOf(parseCid(cid)))?.length).toBe(data.length)
  })

  it("is kept after an interruption only as far as the account's quota goes, the newest first", async () => {
    const { local, cluster } = world.peer(1)
    const call = { from: PEERS[0], signal: new AbortController().signal }
    const blocks = big.blocks.slice(0, 4)
    for (const [i, block] of blocks.entries()) {
      const [upload, size] = [`upload ${i}`, block.data.length]
      const key = `${i === 0 ? 'bob' : 'alice'}/${i}`
      await local.beginUpload({ upload, key, bytesMax: 2 * size }, call)
      const header = { upload, blocks: [{ cid: block.cid, size }], restBytes: 0 }
      await local.storeBatch(
        ReadableStream.from([
          { header, block: undefined },
          { header: undefined, block },
        ]),
        call,
      )
      await world.clock.advance(25_000)
    }
    await world.run(cluster.repoGc({ local: true }))
    expect(blocks.map(({ cid }) => nodes[1].has(cid))).toEqual([true, false, true, true])
  })

  it('repairs a pin that is known to be damaged', async () => {
    await add(big, on(0))
    const { cid, data } = big.blocks[3] as Block
    nodes[0].stored.set(keyOf(parseCid(cid)), new Uint8Array(data.length))
    await world.first.deps.ungatedTracker.repair(big.root)
    await world.run(incremental(big, { options: on(0) }))
    expect(nodes[0].has(big.root)).toBe(true)
  })

  it('counts the blocks that it leaves out towards the quota', async () => {
    const { cluster, ipfs } = await virtualPeer()
    new DagIpfs(ipfs)
    await incremental(big, { through: cluster })
    const alice = await account(cluster, 'alice', { bytes: SIZE / 2 })
    await expect(incremental(big, { through: alice })).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' })
    const bob = await account(cluster, 'bob', { bytes: 2 * SIZE })
    expect(await incremental(big, { through: bob })).toBeLessThan(OVERHEAD)
    expect(inMib((await bob.requests.account()).usage.bytes)).toBe(20)
  })
})

describe('a repeated upload', () => {
  const [leaf, other] = big.blocks.slice(3) as [Block, Block]
  const corrupt = (node: DagIpfs, { cid, data }: Block, length = data.length) =>
    node.stored.set(keyOf(parseCid(cid)), new Uint8Array(length))
  const again = () => world.run(incremental(big, { options: on(0) }))
  const spyOnReads = () => {
    const spies = nodes.map(({ fake }) => vi.spyOn(fake, 'blockGet'))
    return () => spies.flatMap(({ mock }) => mock.calls.filter(([cid]) => cid !== big.root)).length
  }

  it('reads no block that a peer has recently stored or fetched', async () => {
    await add(big)
    const reads = spyOnReads()
    await world.run(incremental(big))
    await add(big)
    expect(reads()).toBe(0)
  })

  it('reads no block that a check has recently found intact', async () => {
    for (const { cid, data } of big.blocks) nodes[0].stored.set(keyOf(parseCid(cid)), data)
    const readBack: IpfsConnector['readBack'] = async (_, { onIntact } = {}) => {
      for (const { cid } of big.blocks) onIntact?.(cid)
      return { blocks: 1, bytes: 1, repaired: 0, bad: 0, why: '' }
    }
    Object.assign(nodes[0].fake, { readBack })
    await world.first.deps.checker.hasAllBlocks({ cid: big.root, maxDepth: -1 }, {})
    const reads = spyOnReads()
    expect(await again()).toBeLessThan(OVERHEAD)
    expect(reads()).toBe(0)
  })

  it.each([{}, { shard: true }])(
    'with verify and %o replaces corrupt blocks that nobody has noticed',
    async (options) => {
      await add(big, { noPin: true })
      for (const node of nodes) corrupt(node, leaf)
      await add(big, { ...options, verify: true })
      expect(nodes.map((node) => node.has(big.root))).toEqual([true, true, true])
    },
  )

  it('cannot be verified if it is incremental or local', async () => {
    await expect(incremental(big, { options: { verify: true } })).rejects.toThrow('cannot use verify')
    await expect(add(big, { verify: true, local: true })).rejects.toThrow('verify cannot be combined with local')
  })

  it.each<[string, () => unknown]>([
    ['it is truncated', () => corrupt(nodes[0], leaf, 1)],
    ['it is gone', () => nodes[0].stored.delete(keyOf(parseCid(leaf.cid)))],
    ['IPFS has been down', () => Object.assign(nodes[0].fake, { outageCount: () => 1 })],
    [
      'another peer has asked for a different corrupt block',
      () => corrupt(nodes[0], other) && world.peer(1).deps.remote.blockGet(world.first.id, other.cid),
    ],
  ])('replaces a bad block if %s', async (_, event) => {
    await add(big, on(0))
    corrupt(nodes[0], leaf)
    await event()
    await settle()
    await again()
    expect(nodes[0].has(big.root)).toBe(true)
  })
})

it('a peer that is full right after a batch collects the earlier batches', async () => {
  const { ipfs } = world.first
  const blockPut = ipfs.blockPut.bind(ipfs)
  vi.spyOn(ipfs, 'blockPut')
    .mockImplementationOnce(blockPut)
    .mockImplementation(async () => {
      await settle()
      throw new ClusterError('IPFS_NO_SPACE', { cid: '', why: 'no space left on device' })
    })
  const repoGc = vi.spyOn(ipfs, 'repoGc')
  await expect(add(big, { ...on(0), local: true })).rejects.toMatchObject({ code: 'PEER_FULL' })
  await world.clock.advance(10_000)
  expect(repoGc).toHaveBeenCalledOnce()
})

describe.each([
  ['small', 1_000, false],
  ['large', 2 * MIB, false],
  ['sharded', 1_000, true],
])('a %s upload to a Go peer', (_, size, shard) => {
  /** Peer 1 is the Go peer, and reports `steps` and then `last`. */
  function outcomeOf(peers: readonly number[], steps: TrackerStatus[], last: TrackerStatus): Promise<string> {
    const { id, local } = world.peer(1)
    goPeer = id
    vi.spyOn(local, 'beginUpload').mockRejectedValue(new ClusterError('RPC_NOT_AUTHORIZED', { method: 'Upload.Begin' }))
    const status = local.status.bind(local)
    vi.spyOn(local, 'status').mockImplementation(async (...args) => ({
      ...(await status(...args)),
      status: steps.shift() ?? last,
    }))
    const sources = upload(file('file', big.data.subarray(0, size)))
    const adding = collect(world.first.cluster.add(sources, addOptions({ ...on(...peers), shard })))
    return world.run(adding, 600_000).then(() => 'added', String)
  }

  it.each([
    ['succeeds once that peer has pinned it', TrackerStatus.pinned, /^added$/],
    ['fails if that peer has lost its blocks', TrackerStatus.pinError, /has not pinned .*pin_error/],
    ['fails if that peer never starts to pin it', TrackerStatus.pinQueued, /has not pinned .*pin_queued/],
  ])('%s', async (_, last, outcome) => {
    const steps = [TrackerStatus.unpinned, TrackerStatus.pinning]
    expect(await outcomeOf([1], steps, last)).toMatch(outcome)
    expect(steps).toEqual([])
  })

  it('succeeds if that peer turns out to be one of ours, which had just started', async () => {
    const outcome = outcomeOf([1], [], TrackerStatus.remote)
    vi.mocked(world.peer(1).local.status).mockImplementationOnce(async () => {
      goPeer = undefined
      throw new ClusterError('STARTING', {})
    })
    expect(await outcome).toBe('added')
  })

  it('does not wait for that peer if another one protects the blocks', async () => {
    expect(await outcomeOf([1, 2], [], TrackerStatus.pinQueued)).toBe('added')
  })
})
