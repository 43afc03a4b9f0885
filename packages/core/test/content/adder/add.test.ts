import { buffer } from 'node:stream/consumers'
import { type AddedOutput, type AddOptions, type AddSource, ClusterError, PinType } from '@cluster/interface'
import { addOptions, collect, file, pieces, settle, upload } from '@cluster/testkit'
import { CarWriter } from '@ipld/car'
import { CID } from 'multiformats/cid'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { linkNodes } from '../../../src/content/adder/sharding.ts'
import { PEERS, World } from '../../support/world.ts'

let world: World
beforeEach(async () => {
  world = await World.start(3)
})
afterEach(() => world.stop())

const factors = (count: number) => ({ replicationFactorMin: count, replicationFactorMax: count })
const add = (options: Partial<AddOptions>, ...sources: AddSource[]): Promise<AddedOutput[]> =>
  collect(world.first.cluster.add(upload(...sources), addOptions(options)))
const said = (outputs: readonly AddedOutput[]) => outputs.map(({ name, cid, size }) => [name, cid, size])

const cyclic = (length: number) => Uint8Array.from({ length }, (_, i) => i & 0xff)
const hello = () => file('hello.txt', 'hello golden\n')
const dir = (): AddSource[] => [
  { type: 'directory', path: 'd' },
  file('d/a.txt', 'golden dir a\n'),
  { type: 'directory', path: 'd/sub' },
  file('d/sub/b.txt', 'golden dir b\n'),
]

/** The output that Go's IPFS Cluster was recorded to print when adding the test directory. */
const DIR_LINES = [
  ['d/a.txt', 'QmcudTzydYwVLg1yLK786vscvxbZns4UYj6T2A3Ntyo5tg', 21n],
  ['d/sub/b.txt', 'QmT7Tk9FCqetWwg9GawPUpCoYE2dzfAcfHfzMoCoxMwgze', 21n],
  ['d/sub', 'QmVGhpnKhwMwhAM2nGv7cLCwPyZRtnJj24DujAG53jJHZi', 72n],
  ['d', 'QmXRx288cTEthwZry394mGLueX8tz4ZceJUr1Gv8z44JiJ', 189n],
]

describe("an add with the REST client's arguments", () => {
  it('takes text, bytes and Blobs, and needs no options', async () => {
    const files = [
      { path: 'd/a.txt', content: 'golden dir a\n' },
      { path: 'd/sub/b.txt', content: new Blob(['golden dir b\n']) },
    ]
    expect(said(await collect(world.first.cluster.add(files)))).toEqual(DIR_LINES)
    expect(await collect(world.first.cluster.add(Buffer.from('golden dir a\n')))).toMatchObject([{ size: 21n }])
  })

  it('has raw leaves with CIDv1, and the default for an undefined option', async () => {
    const cid = 'bafkreicysg23kiwv34eg2d7qweipxwosdo2py4ldv42nbauguluen5v6am'
    await collect(world.first.cluster.add('hello\n', { cidVersion: 1, name: 'greeting', metadata: undefined }))
    expect(await world.first.cluster.pinGet(cid)).toMatchObject({ name: 'greeting', metadata: {} })
  })

  it('allocates to a peer by its name', async () => {
    const { cluster } = world.first
    const { id, peername = '' } = cluster.peerNames().at(-1) ?? {}
    const to = (name: string) => collect(cluster.add('text', { ...factors(1), userAllocations: [name] }))
    expect(await to(peername)).toMatchObject([{ allocations: [id] }])
    await expect(to('nobody')).rejects.toThrow('no peer has the name')
  })

  it.each<[string, unknown]>([
    ['expireIn', '1h'],
    ['replicas', 3],
    ['format', 'CAR'],
    ['layout', 'trikle'],
    ['cidVersion', '1'],
    ['hamtSizeEstimation', 'size'],
    ['noPin', 'false'],
    ['replicationFactorMin', Number.NaN],
  ])('refuses the option %s: %s', async (name, value) => {
    await expect(collect(world.first.cluster.add('text', { [name]: value }))).rejects.toThrow(name)
  })

  async function carOfText() {
    const { cluster } = world.first
    const cid = (await collect(cluster.add(cyclic(1_000))))[0]?.cid
    return { cluster, cid, car: await buffer((await cluster.dagAt(`/ipfs/${cid}`)).car()) }
  }

  it('refuses a second CAR file instead of dropping it', async () => {
    const { cluster, car } = await carOfText()
    for (const input of [[car, car], upload(file('a', car), file('b', car))])
      await expect(collect(cluster.add(input, { format: 'car' }))).rejects.toThrow('several CAR files')
  })

  it('reads a CAR file from a reused buffer', async () => {
    const { cluster, cid, car } = await carOfText()
    function* chunks() {
      const chunk = Buffer.alloc(100)
      for (let at = 0; at < car.length; at += chunk.length) yield chunk.subarray(0, car.copy(chunk, 0, at))
    }
    expect(await collect(cluster.add({ content: chunks() }, { format: 'car' }))).toMatchObject([{ cid }])
  })

  it('imports a CAR file', async () => {
    const { cluster } = world.first
    const cid = (await add({}, hello()))[0]?.cid
    const dag = await cluster.dagAt(`/ipfs/${cid}`)
    const outputs = await collect(cluster.add({ path: 'a.car', content: dag.car() }, { format: 'car' }))
    expect(outputs).toMatchObject([{ name: 'a.car', cid }])
    expect(await collect(cluster.addCar(dag.car()))).toMatchObject([{ cid }])
    await expect(collect(cluster.add({ path: 'd' }, { format: 'car' }))).rejects.toThrow('not of type file')
    await expect(collect(cluster.add([], { format: 'car' }))).rejects.toThrow('no files')
  })
})

describe('the output of an add', () => {
  it("has Kubo's CID for a name that is not UTF-8", async () => {
    const outputs = await add({}, file('old/caf\udce9.txt', 'a\n'), file('old/ok', 'b\n'))
    expect(outputs.at(-1)?.cid).toBe('QmXiETcMC7SFm12FLNoauPw7xrUghzuVogZUNJRkZTUiQA')
  })

  it.each([1, 2.5, 16_385])('is an error for %d links per node', async (maxFileLinks) => {
    await expect(add({ maxFileLinks }, hello())).rejects.toThrow('it must be between 2 and 16384')
  })

  it('has one line for a file', async () => {
    expect(said(await add({}, hello()))).toEqual([['hello.txt', 'QmRgVid6a9gqdGumb9F7XVaok8KxGtY3k1DXTuDmp9bEdC', 21n]])
  })

  it('lists the files of a directory first, then directories, children first', async () => {
    expect(said(await add({}, ...dir()))).toEqual(DIR_LINES)
  })

  it('ends with the unnamed wrapper directory when wrapping', async () => {
    expect(said(await add({ wrap: true }, ...dir()))).toEqual([
      ...DIR_LINES,
      ['', 'QmXoj31kMok15f1okrZteYj4gxB2GjmfEtMoA8pszMtVkf', 237n],
    ])
  })

  it('names a wrapped unnamed file after its CID', async () => {
    expect((await add({ wrap: true }, file('', 'hello golden\n'))).map(({ name, cid }) => [name, cid])).toEqual([
      ['', 'QmRgVid6a9gqdGumb9F7XVaok8KxGtY3k1DXTuDmp9bEdC'],
      ['', 'QmYbNFjV3FdjQRVXt9PjFmjJVG3NcAviHzwE2B3hdWgeNA'],
    ])
  })

  it('puts all following entries into an unnamed directory', async () => {
    const lines = await add({}, { type: 'directory', path: '' }, ...dir())
    expect(said(lines)).toEqual([...DIR_LINES, ['', 'QmXoj31kMok15f1okrZteYj4gxB2GjmfEtMoA8pszMtVkf', 237n]])
    expect([...world.first.state.pins.keys()]).toEqual(['QmXoj31kMok15f1okrZteYj4gxB2GjmfEtMoA8pszMtVkf'])
  })

  it('has a line for an empty directory', async () => {
    expect(said(await add({}, { type: 'directory', path: 'empty' }))).toEqual([
      ['empty', 'QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn', 4n],
    ])
  })

  it.each<[string, Partial<AddOptions>, number, string, bigint]>([
    ['other chunks', { chunker: 'size-100000' }, 614_400, 'QmNanMjmaMXorJH38YigyY8oygmGKDx4XE3PiNzJKarjPH', 614_837n],
    [
      'a trickle DAG',
      { chunker: 'size-1000', layout: 'trickle' },
      50_000,
      'QmfMf4W6MPCb15pQWXiPNH5kEVEYL9PRufWEe7B97hU8Gg',
      52_859n,
    ],
  ])('has the expected root for a multi-block file: %s', async (_, options, length, cid, size) => {
    expect(said(await add(options, file('big.bin', cyclic(length))))).toEqual([['big.bin', cid, size]])
  })

  it('reports progress as bytes so far, without the name of the top-level entry', async () => {
    const big = new Uint8Array(614_400)
    const lines = await add({ progress: true }, file('big.bin', big), ...dir())
    expect(lines.filter(({ cid }) => cid === undefined).map(({ name, bytes }) => [name, bytes])).toEqual([
      ['', 262_144n],
      ['', 524_288n],
      ['', 614_400n],
      ['a.txt', 13n],
      ['sub/b.txt', 13n],
    ])
    expect(lines[0]?.allocations).toBeUndefined()
  })
})

it('accepts 1,000 directory levels, and rejects more before building any node', async () => {
  const at = (levels: number) => file(`${'d/'.repeat(levels - 1)}file`, 'deep')
  expect(await add({}, at(1_000))).toHaveLength(1_000)
  await expect(add({}, at(1_001))).rejects.toMatchObject({
    code: 'BAD_REQUEST',
    message: expect.stringContaining('1001 levels deep: the maximum is 1000'),
  })
})

describe('the placement of an add', () => {
  it('sends blocks to all peers and pins everywhere by default', async () => {
    const [line] = await add({ name: 'mine', metadata: { k: 'v' } }, hello())
    expect([...(line?.allocations ?? [])].sort()).toEqual(PEERS.slice(0, 3).sort())
    await settle()
    const cid = line?.cid ?? ''
    for (const { ipfs, state } of world.peers.values()) {
      expect(ipfs.blocks.has(cid)).toBe(true)
      expect(ipfs.pinned.has(cid)).toBe(true)
      expect(state.pins.get(cid)).toMatchObject({ name: 'mine', metadata: { k: 'v' }, allocations: [] })
    }
  })

  it('sends blocks only to the allocated peers', async () => {
    const [line] = await add({ ...factors(1), userAllocations: [PEERS[1]] }, hello())
    expect(line?.allocations).toEqual([PEERS[1]])
    expect(world.peer(1).ipfs.blocks.size).toBe(1)
    expect(world.peer(0).ipfs.blocks.size).toBe(0)
    expect(world.first.state.pins.get(line?.cid ?? '')?.allocations).toEqual([PEERS[1]])
  })

  it('with `local`, stores blocks only on this peer and allocates it', async () => {
    await add({ ...factors(1) }, file('one', '1'))
    const [line] = await add({ ...factors(1), local: true }, hello())
    expect(line?.allocations).toEqual([PEERS[0]])
    expect(world.first.ipfs.blocks.has(line?.cid ?? '')).toBe(true)
    expect(world.peer(1).ipfs.blocks.has(line?.cid ?? '')).toBe(false)
  })

  it('with `local`, a draining peer sends the blocks to the allocated peer', async () => {
    await world.run(Array.fromAsync(world.first.cluster.peerDrain(PEERS[0])))
    const [line] = await add({ ...factors(1), local: true, userAllocations: [PEERS[1]] }, hello())
    expect(line?.allocations).toEqual([PEERS[1]])
    expect([0, 1].map((index) => world.peer(index).ipfs.blocks.has(line?.cid ?? ''))).toEqual([false, true])
  })

  it('with `local` and user allocations, keeps the content on this peer until those peers hold it', async () => {
    const cid = 'QmRgVid6a9gqdGumb9F7XVaok8KxGtY3k1DXTuDmp9bEdC'
    world.peer(1).ipfs.stuck.add(cid)
    await add({ ...factors(1), local: true, userAllocations: [PEERS[1]] }, hello())
    await world.clock.advance(30_000)
    expect(world.first.ipfs.pinned.has(cid)).toBe(true)
    world.peer(1).ipfs.release(cid)
    await world.clock.advance(30_000)
    expect([world.first.state.pins.get(cid)?.allocations, world.first.ipfs.pinned.has(cid)]).toEqual([
      [PEERS[1]],
      false,
    ])
  })

  it('skips the pin on request', async () => {
    await add({ noPin: true }, hello())
    expect(world.first.state.count).toBe(0)
    expect(world.first.ipfs.blocks.size).toBe(1)
  })

  it('pins every top-level entry', async () => {
    const lines = await add({}, file('x', 'x'), file('y', 'y'), ...dir())
    const roots = lines.filter(({ name }) => !name.includes('/')).map(({ cid }) => cid)
    expect([...world.first.state.pins.keys()].sort()).toEqual(roots.sort())
  })
})

describe('failures of an add', () => {
  it('drops a failing destination if the minimum does not need it', async () => {
    world.crash(1)
    const big = Uint8Array.from({ length: 3_000_000 }, (_, i) => (i * i) >> 8)
    const lines = await add({ replicationFactorMin: 2, replicationFactorMax: 3 }, file('big', big))
    expect(lines.at(-1)?.allocations).not.toContain(PEERS[1])
    expect(world.peer(2).ipfs.blocks.size).toBe(world.first.ipfs.blocks.size)
    expect(world.first.state.pins.get(lines.at(-1)?.cid ?? '')?.allocations).toHaveLength(2)
  })

  it.each([100, 9_000_000])('drops a destination whose IPFS hangs after a timeout: %i bytes', async (length) => {
    world.peer(1).ipfs.hung = true
    const random = Uint8Array.from({ length }, (_, i) => (i * i) >> 8)
    let lines: AddedOutput[] | undefined
    const adding = add({ replicationFactorMin: 2, replicationFactorMax: 3 }, file('big', random)).then((all) => {
      lines = all
    })
    for (let i = 0; lines === undefined && i < 1_000; i++) await world.clock.advance(100)
    expect(lines).toHaveLength(1)
    await adding
    expect(world.first.state.pins.get(lines?.[0]?.cid ?? '')?.allocations).toHaveLength(2)
    expect(world.peer(2).ipfs.blocks.size).toBe(world.first.ipfs.blocks.size)
  })

  it('waits if all destinations stall, since IPFS may be collecting garbage', async () => {
    for (const { ipfs } of world.peers.values()) ipfs.hung = true
    const adding = add({}, hello())
    await settle()
    await world.clock.advance(600_000)
    expect(world.first.state.count).toBe(0)
    for (const { ipfs } of world.peers.values()) {
      ipfs.hung = false
      ipfs.release('')
    }
    expect(await adding).toHaveLength(1)
    for (const { ipfs } of world.peers.values()) expect(ipfs.blocks.size).toBe(1)
  })

  it('fails with all reasons and pins nothing if every destination fails', async () => {
    for (const { ipfs } of world.peers.values()) ipfs.away = true
    await expect(add({}, hello())).rejects.toThrow(
      /^failed to put block on all destinations: IPFS is not reachable at [^;]*$/,
    )
    expect(world.first.state.count).toBe(0)
  })

  /** Starts an upload that pauses after its first leaf, until `goOn` is called. */
  async function pausedAdd(options: Partial<AddOptions>) {
    const { promise: rest, resolve: goOn } = Promise.withResolvers<void>()
    async function* slow() {
      yield new Uint8Array(300_000).fill(1)
      await rest
    }
    const adding = add(options, { type: 'file', path: 'slow', content: slow() })
    await settle()
    await world.clock.advance(1_000)
    return { adding, goOn }
  }

  it('keeps a leaving peer while it receives an upload, and replaces it if it is forcibly removed', async () => {
    const { adding, goOn } = await pausedAdd({ ...factors(1), userAllocations: [PEERS[2]] })
    const waiting = world.first.cluster.peerRemoval(PEERS[2])[Symbol.asyncIterator]()
    await world.run(waiting.next())
    await world.clock.advance(30_000)
    expect(world.members).toContain(PEERS[2])
    await world.run(Array.fromAsync(world.first.cluster.peerRemoval(PEERS[2], { isForced: true })))
    goOn()
    const root = (await adding).at(-1)?.cid ?? ''
    const [holder = '', ...others] = world.first.state.pins.get(root)?.allocations ?? []
    expect(others).toEqual([])
    // The file has two leaves and a root, of which the removed peer had the first leaf.
    expect(world.peers.get(holder)?.ipfs.blocks.size).toBe(3)
    expect(world.peer(2).ipfs.blocks.size).toBe(1)
  })

  it('fails if a peer is forcibly removed during the upload, and none is left to replace it', async () => {
    const { adding, goOn } = await pausedAdd(factors(world.members.length))
    await world.run(Array.fromAsync(world.first.cluster.peerRemoval(PEERS[2], { isForced: true })))
    goOn()
    await expect(adding).rejects.toThrow('has left the cluster')
    expect(world.first.state.count).toBe(0)
    expect(world.peer(2).ipfs.blocks.size).toBe(1)
  })

  it('fails if its only peer is forcibly removed while the pin is being written', async () => {
    const { consensus } = world.first.deps
    world.beforeRetry = () => consensus.peers.remove(PEERS[2], {})
    await expect(add({ ...factors(1), userAllocations: [PEERS[2]] }, hello())).rejects.toThrow('has left the cluster')
  })

  it('reports a failed pin as an error, and not its root', async () => {
    world.hasLeader = false
    const lines: string[] = []
    const adding = async () => {
      for await (const { name } of world.first.cluster.add(upload(hello()), addOptions())) lines.push(name)
    }
    await expect(adding()).rejects.toMatchObject({ code: 'NO_LEADER' })
    expect(lines).toEqual([])
  })

  it.each<[string, Partial<AddOptions>, string]>([
    ['an unknown chunker', { chunker: 'bogus-1' }, 'unrecognized chunker option: bogus-1: use size-BYTES (e.g.'],
    ['chunks that are too large', { chunker: 'size-9999999' }, 'may not exceed the maximum chunk size of 2096896'],
    ['no size', { chunker: 'size-0' }, 'chunker size must be greater than 0'],
    ['rabin bounds out of order', { chunker: 'rabin-100-90-200' }, 'rabin-min must be smaller than rabin-avg'],
    ['rabin chunks that are too small', { chunker: 'rabin-40' }, 'rabin min must be greater than 16'],
    [
      'an unknown hash',
      { hashFunction: 'md5', cidVersion: 1 },
      'hash function name not known: "md5" is not one of sha1, sha2-256',
    ],
    [
      'another hash with CID version 0',
      { hashFunction: 'sha2-512' },
      'invalid cid: invalid v0 prefix: with sha2-512, cid-version has to be 1',
    ],
    ['nocopy', { noCopy: true }, "missing file path or URL, can't create filestore reference"],
  ])('rejects %s before reading the upload', async (_, options, text) => {
    const untouched = (async function* (): AsyncIterable<AddSource> {
      yield* []
      throw new Error('the upload was read')
    })()
    const adding = collect(world.first.cluster.add(untouched, addOptions(options)))
    await expect(adding).rejects.toMatchObject({ code: 'BAD_REQUEST' })
    await expect(adding).rejects.toThrow(text)
  })

  it('rejects a file that splits into thousands of tiny chunks, but accepts a small one', async () => {
    const of = (size: number, chunker: string) => add({ chunker }, file('x', 'x'.repeat(size)))
    await expect(of(5_000, 'size-1')).rejects.toThrow(
      'chunker size-1 splits the file into more than 4096 chunks of 1 bytes',
    )
    await expect(of(200_000, 'rabin-16-17-20')).rejects.toThrow('use a larger chunk size, such as size-262144')
    expect(world.first.state.count).toBe(0)
    await of(1_000, 'size-1')
    expect(world.first.state.count).toBe(1)
  })

  it('accepts any number of chunks of ordinary size', async () => {
    await add({ chunker: 'size-100' }, file('x', 'x'.repeat(5_000 * 100)))
    expect(world.first.state.count).toBe(1)
  })

  it('rejects an empty upload', async () => {
    await expect(add({})).rejects.toThrow('nothing to add: the upload is empty')
  })

  it.each<[string, AddSource[]]>([
    ['two files', [file('x', 'one'), file('x', 'two')]],
    ['a directory and a file', [file('x/y', 'one'), file('x', 'two')]],
    ['a file and a directory', [file('x', 'one'), { type: 'directory', path: 'x' }]],
  ])('rejects %s with the same name in a directory, instead of dropping one', async (_, sources) => {
    await expect(add({ wrap: true }, ...sources)).rejects.toMatchObject({ code: 'BAD_REQUEST' })
    expect(world.first.state.count).toBe(0)
  })

  it('rejects a path that points outside the upload', async () => {
    await expect(add({}, file('a/../../b', 'x'))).rejects.toThrow('points outside the upload')
  })

  it('fails and pins nothing if the upload is interrupted', async () => {
    const broken = (async function* (): AsyncIterable<Uint8Array> {
      yield new Uint8Array(100)
      throw new ClusterError('BAD_REQUEST', { why: 'multipart: NextPart: EOF' })
    })()
    await expect(add({}, { type: 'file', path: 'f', content: broken })).rejects.toThrow('multipart: NextPart: EOF')
    expect(world.first.state.count).toBe(0)
  })

  it('aborts the upload when the client stops reading', async () => {
    let closed = false
    const endless = (async function* (): AsyncIterable<Uint8Array> {
      try {
        for (let i = 0; ; i++) yield new Uint8Array(300_000).fill(i)
      } finally {
        closed = true
      }
    })()
    const sources = upload(file('d/first', 'x'), { type: 'file', path: 'd/endless', content: endless })
    for await (const _ of world.first.cluster.add(sources, addOptions())) break
    expect(closed).toBe(true)
    expect(world.first.state.count).toBe(0)
  })

  it('is rejected in follower mode', async () => {
    await world.stop()
    world = await World.start(1, { followerMode: true })
    await expect(add({}, hello())).rejects.toMatchObject({ code: 'FOLLOWER_MODE' })
  })
})

describe('sharding', () => {
  const sharded = (options: Partial<AddOptions> = {}) =>
    add({ shard: true, shardSize: 300_000n, name: 'sharded', ...options }, file('big.bin', cyclic(614_400)))

  it('produces the same shards and output as Go, except for the scratch directories (98 bytes) in its last shard', async () => {
    const scratch = 98n
    expect(said(await sharded())).toEqual([
      ['shard-0', 'bafyreifmzxfybmnelr3evrqrgs63k5rsg6jdfuwzzfrq6z4m57a4bs2pvi', 262_158n],
      ['big.bin', 'QmPWf6mGn6jmzTma3Pp147MA6yXvKmugJGnvyssVq9YkTg', 614_594n],
      ['shard-1', 'bafyreies46t5csmsfbyh5ma2fcv7cqkc4camewz6l2nwjqivm5y55nsmje', 90_376n - scratch],
      ['sharded-clusterDAG', 'bafyreiel6hx4sp55i2u2u5fa2qgjdi227l5m77u3nzpo2gb5bgpbrrpsze', 352_534n - scratch],
    ])
  })

  it('pins each shard where its blocks are, the cluster DAG everywhere, and the root only in the pinset', async () => {
    const [shard0, root, shard1, dag] = await sharded(factors(1))
    const pins = world.first.state.pins
    expect(pins.size).toBe(4)
    expect(pins.get(shard0?.cid ?? '')).toMatchObject({
      type: PinType.shard,
      name: 'sharded-shard-0',
      maxDepth: 1,
      reference: undefined,
      shardSize: 262_158n,
      allocations: shard0?.allocations,
    })
    expect(pins.get(shard1?.cid ?? '')).toMatchObject({ reference: shard0?.cid, allocations: shard1?.allocations })
    expect(pins.get(dag?.cid ?? '')).toMatchObject({
      type: PinType.clusterDag,
      maxDepth: 0,
      allocations: [],
      reference: root?.cid,
    })
    expect(pins.get(root?.cid ?? '')).toMatchObject({ type: PinType.meta, name: 'sharded', reference: dag?.cid })
    const holders = [...world.peers.values()].filter(({ ipfs }) => ipfs.blocks.has(shard0?.cid ?? ''))
    expect(holders.map(({ id }) => id)).toEqual(shard0?.allocations)
  })

  it('unpins shards and cluster DAG with the root, each once', async () => {
    const [, root] = await sharded()
    world.log.length = 0
    await world.first.cluster.unpin(root?.cid ?? '')
    expect(world.first.state.count).toBe(0)
    const unpinned = world.log.filter((line) => line.startsWith('unpin'))
    expect(new Set(unpinned).size).toBe(4)
    expect(unpinned).toHaveLength(4)
  })

  it('keeps shards that are shared with other content until that is unpinned too', async () => {
    const { cluster, state } = world.first
    const data = Uint8Array.from({ length: 900_000 }, (_, i) => (i * i) >> 8)
    const version = (length: number) =>
      add({ shard: true, shardSize: 300_000n }, file('big.bin', data.subarray(0, length)))
    const rootOf = (lines: readonly AddedOutput[]) => lines.find(({ name }) => name === 'big.bin')?.cid ?? ''
    const old = await version(600_000)
    const next = await version(900_000)
    const shards = next.filter(({ name }) => name.startsWith('shard-')).map(({ cid }) => cid ?? '')
    expect(old.filter(({ cid = '' }) => shards.includes(cid))).not.toEqual([])
    await cluster.unpin(rootOf(old))
    expect(state.count).toBe(shards.length + 2)
    for (const cid of shards) expect(state.pins.has(cid)).toBe(true)
    await cluster.unpin(rootOf(next))
    expect(state.count).toBe(0)
  })

  const lose = (lines: readonly AddedOutput[]) => {
    const dag = lines.find(({ name }) => name.endsWith('clusterDAG'))?.cid ?? ''
    for (const { ipfs } of world.peers.values()) ipfs.blocks.delete(dag)
  }

  it('unpins only the root if the cluster DAG is lost, and a second add restores everything', async () => {
    const { cluster, state } = world.first
    const lines = await sharded()
    const root = lines[1]?.cid ?? ''
    lose(lines)
    await cluster.unpin(root)
    expect([...state.pins.values()].map(({ type }) => type)).toEqual([PinType.shard, PinType.shard])
    await sharded()
    await cluster.unpin(root)
    expect(state.count).toBe(0)
  })

  it('keeps the root pinned while IPFS hangs, since the cluster DAG may still exist', async () => {
    const { cluster, state, ipfs } = world.first
    const [, root] = await sharded()
    ipfs.hung = true
    const failure = cluster.unpin(root?.cid ?? '').then(
      () => 'unpinned',
      (err: unknown) => String(err),
    )
    await settle()
    await world.clock.advance(60_000)
    await world.clock.advance(60_000)
    expect(await failure).toContain('timed out')
    expect(state.count).toBe(4)
  })

  it('keeps the root pinned while the shards of other content are unknown, and fails fast naming that content', async () => {
    const { cluster, state } = world.first
    const [, root] = await sharded()
    const other = await add({ shard: true, shardSize: 300_000n }, file('other.bin', cyclic(500_000)))
    const lost = other.find(({ name }) => name === 'other.bin')?.cid ?? ''
    lose(other)
    const before = state.count
    await expect(cluster.unpin(root?.cid ?? '')).rejects.toMatchObject({ code: 'SHARDS_UNKNOWN', data: { root: lost } })
    expect(state.count).toBe(before)
    await cluster.unpin(lost)
    await cluster.unpin(root?.cid ?? '')
    expect(state.pins.has(root?.cid ?? '')).toBe(false)
  })

  it('unpins the old shards when content is added again with different shards', async () => {
    await sharded()
    const again = await sharded({ shardSize: 600_000n })
    const parts = again.map(({ cid }) => cid ?? '')
    expect([...world.first.state.pins.keys()].sort()).toEqual(parts.sort())
  })

  it('keeps the content pinned if only the response to the last write is lost', async () => {
    const { consensus, state } = world.first.deps
    const writes = consensus.conditionalWrites ?? expect.unreachable()
    const { logPin } = writes
    writes.logPin = async (pin, options) => {
      const before = state.count
      await logPin(pin, options)
      const [last] = (await Array.fromAsync(state.list())).flat().filter(({ type }) => type === PinType.meta)
      if (last !== undefined && state.count > before) throw new ClusterError('UNKNOWN_OUTCOME', {})
    }
    await expect(sharded()).rejects.toMatchObject({ code: 'UNKNOWN_OUTCOME' })
    expect(world.first.state.count).toBe(4)
  })

  it('recovers the shards with the root', async () => {
    const [shard, root] = await sharded()
    await settle()
    world.first.ipfs.pinned.clear()
    await world.first.cluster.recover(root?.cid ?? '', { local: true })
    await settle()
    expect(world.first.ipfs.pinned.has(shard?.cid ?? '')).toBe(true)
  })

  it('rejects blocks that are larger than a shard', async () => {
    await expect(sharded({ shardSize: 10n })).rejects.toThrow("block doesn't fit in empty shard: shard size too small?")
    expect(world.first.state.count).toBe(0)
  })

  it('leaves no shards behind on failure, since they could never be unpinned', async () => {
    const big = () => file('big.bin', cyclic(614_400))
    const options = { shard: true, shardSize: 300_000n }
    await expect(add(options, big(), file('second', 'x'))).rejects.toThrow(
      'a sharded add accepts only one top-level entry',
    )
    expect(world.first.state.count).toBe(0)
    const root = (await add({}, big())).at(-1)?.cid
    await expect(add(options, big())).rejects.toThrow('cannot repin CID with different tracking method')
    expect([...world.first.state.pins.keys()]).toEqual([root])
  })

  it('removes only its own shards when the client stops reading', async () => {
    const [first] = await sharded()
    const before = [...world.first.state.pins.keys()]
    const endless = (async function* (): AsyncIterable<Uint8Array> {
      yield cyclic(262_144)
      for (let i = 0; ; i++) yield new Uint8Array(262_144).fill(i)
    })()
    const lines = world.first.cluster.add(
      upload({ type: 'file', path: 'endless', content: endless }),
      addOptions({ shard: true, shardSize: 300_000n }),
    )
    for await (const { name } of lines) if (name === 'shard-2') break
    expect([...world.first.state.pins.keys()]).toEqual(before)
    expect(before).toContain(first?.cid)
  })

  it('defaults to a shard size of 100 MiB', async () => {
    expect((await sharded({ shardSize: 0n })).map(({ name }) => name)).toEqual([
      'big.bin',
      'shard-0',
      'sharded-clusterDAG',
    ])
  })

  it('adds an intermediate level when a shard has more links than fit into a node', () => {
    const cid = CID.parse(DIR_LINES[0]?.[1] as string)
    expect(linkNodes(Array.from({ length: 5_984 }, () => cid)).blocks).toHaveLength(1)
    const two = linkNodes(Array.from({ length: 5_985 }, () => cid))
    expect(two.blocks).toHaveLength(3)
    expect(two.root.toString()).toBe(two.blocks.at(-1)?.cid)
  })
})

describe('CAR', () => {
  const car = async (roots: readonly string[], blocks: readonly [string, Uint8Array][]): Promise<Uint8Array> => {
    const { writer, out } = CarWriter.create(roots.map((cid) => CID.parse(cid)))
    const written = Array.fromAsync(out)
    for (const [cid, bytes] of blocks) await writer.put({ cid: CID.parse(cid), bytes })
    await writer.close()
    return Buffer.concat(await written)
  }
  const addCar = (bytes: Uint8Array, options: Partial<AddOptions> = {}) =>
    collect(world.first.cluster.addCar(pieces(bytes, 50), addOptions({ format: 'car', ...options })))
  /** The nodes of leases are dag-cbor. */
  const isContent = ([cid]: readonly [string, Uint8Array]) => cid.startsWith('Qm')
  const added = async () => {
    const lines = await add({ noPin: true }, ...dir())
    return { root: lines.at(-1)?.cid ?? '', blocks: [...world.first.ipfs.blocks].filter(isContent) }
  }

  it('stores the blocks unchanged and pins the root', async () => {
    const { root, blocks } = await added()
    for (const { ipfs } of world.peers.values()) ipfs.blocks.clear()
    const lines = await addCar(await car([root], blocks))
    expect(lines).toMatchObject([{ name: '', cid: root, bytes: 189n, size: undefined }])
    expect([...world.peer(1).ipfs.blocks].filter(isContent)).toHaveLength(blocks.length)
    expect(world.first.state.pins.has(root)).toBe(true)
  })

  it('does not delay garbage collection on the receiving peers once pinned, whatever the block order', async () => {
    const { root, blocks } = await added()
    await addCar(await car([root], blocks.toReversed()))
    const { cluster, ipfs } = world.peer(1)
    const collecting = cluster.repoGc({ local: true })
    await settle()
    expect(ipfs.journal).toContain('gc')
    expect(await collecting).toMatchObject([{ error: '' }])
  })

  it('rejects a block that declares a huge size before reading it into memory', async () => {
    const { root } = await added()
    const header = await car([root], [])
    const claim = Uint8Array.of(0x80, 0x80, 0x80, 0x80, 0x40) // 16 GiB
    let read = 0
    const damaged = async function* (): AsyncIterable<Uint8Array> {
      yield Buffer.concat([header, claim, CID.parse(root).bytes])
      for (; read < 64 * 1024 * 1024; read += 65_536) yield new Uint8Array(65_536)
    }
    const adding = collect(world.first.cluster.addCar(damaged(), addOptions({ format: 'car' })))
    await expect(adding).rejects.toMatchObject({ code: 'BAD_REQUEST' })
    expect(read).toBeLessThan(1_000_000)
  })

  it('rejects an invalid CAR, multiple roots, hash mismatches and wrapping', async () => {
    const { root, blocks } = await added()
    const [[other = '', data = new Uint8Array()] = []] = blocks
    await expect(addCar(new TextEncoder().encode('no car at all'))).rejects.toMatchObject({ code: 'BAD_REQUEST' })
    await expect(addCar(await car([root, other], blocks))).rejects.toThrow('only CAR files with a single root')
    await expect(addCar(await car([root], [[root, data]]))).rejects.toThrow('does not match its hash')
    await expect(addCar((await car([root], blocks)).subarray(0, 200))).rejects.toMatchObject({ code: 'BAD_REQUEST' })
    await expect(addCar(await car([root], blocks), { wrap: true })).rejects.toThrow('cannot wrap a CAR file upload')
    expect(world.first.state.count).toBe(0)
  })
})
