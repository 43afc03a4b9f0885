import { type GetBlock, readNode, resolvePath, type UnixFsNode } from '@cluster/exporter'
import { joinPath, urlPathsOf } from '@cluster/exporter/site'
import { type BlockReader, ClusterError, type Denylist, isClusterError, type ReadAhead } from '@cluster/interface'
import { yieldFairly } from '@cluster/rest-api/serving'
import { cidFromBytes, isIdentity, parseCid } from '@cluster/runtime/forms'
import { lru } from '@cluster/runtime/lru'
import type { ReadBudget } from '@cluster/runtime/read-budget'
import type { CID } from 'multiformats/cid'
import * as raw from 'multiformats/codecs/raw'
import { identity } from 'multiformats/hashes/identity'
import type { Format } from './request.ts'
import type { Target } from './routing.ts'
import type { CompleteSource } from './source.ts'

/** The empty block, which clients request to learn whether a server is a gateway. */
const PROBE = 'bafkqaaa'
/** Blocks from memory arrive without a turn of the event loop, and a DAG may have many that produce no output. */
const READS_PER_TURN = 32
const PATH_CACHE_BYTES = 16 * 1024 * 1024
/** Roughly what a parsed CID and its text take. */
const CID_BYTES = 800

/** What a path leads to. It follows from the CID of the root, so it never changes. */
interface Resolved {
  readonly cid: CID
  readonly steps: readonly { readonly cid: CID; readonly depth: number }[]
  /** The blocks that lead to `cid`. */
  readonly trail: readonly CID[]
  readonly isInside: boolean
}

export interface Entity extends Resolved {
  readonly names: readonly string[]
  readonly bytes: Uint8Array
}

/** Saves decoding, and nothing else: the blocks are still read from the source, and checked against the denylist. */
export class DagCache {
  readonly paths = lru<Resolved | 'missing'>(PATH_CACHE_BYTES, {
    weightOf: (found, path) =>
      (found === 'missing' ? [] : [...found.trail, ...found.steps.map(({ cid }) => cid)]).reduce(
        (sum, cid) => sum + CID_BYTES + 3 * cid.bytes.length,
        CID_BYTES + 2 * path.length,
      ),
  })
  /** A directory with an index.html would otherwise be decoded for each request, only to learn its type. */
  readonly directories = new WeakSet<CID>()
}

/** What all requests share. */
interface Reading {
  readonly source: CompleteSource
  readonly cache: DagCache
  /** For a source that has no budget of its own. */
  readonly budget: ReadBudget
  readonly budgetBytes: number
  readonly releasesRuns: boolean | undefined
}

interface ReadOptions {
  readonly isLocal: boolean
  readonly signal: AbortSignal
}

/** Reads the DAG of one request. Nothing that the denylist blocks comes out of it. */
export class DagReader {
  readonly #target: Target
  readonly #denylist: Denylist
  readonly #cache: DagCache
  readonly #signal: AbortSignal
  readonly #releasesRuns: boolean | undefined
  #read: BlockReader | undefined
  #reads = 0
  #lifetimeMs: number | undefined
  /** Opens another version of the site. */
  readonly version: (root: string) => Promise<DagReader>
  /** The reader whose blocks are sent, which is another for a file of an earlier version. */
  #sender: DagReader = this
  /** The paths of the entity that was found last. A takedown of one of them also ends a running download. */
  #sentPaths: () => readonly string[] = () => []

  private constructor(target: Target, denylist: Denylist, reading: Reading, options: ReadOptions) {
    this.#target = target
    this.#denylist = denylist
    this.#cache = reading.cache
    this.#releasesRuns = reading.releasesRuns
    this.#signal = options.signal
    this.version = (root) => DagReader.open(reading, { ...target, root: parseCid(root) }, options)
  }

  /** The time until the content expires, if it does. */
  get lifetimeMs(): number | undefined {
    return this.#lifetimeMs
  }

  /** Reads the blocks that will be sent. */
  get get(): GetBlock {
    return this.#getter((cid) => this.#refuse(() => [...this.#sentPaths(), `/ipfs/${cid}`]))
  }

  /** Like `get`, for a body. Each of its chunks may be freed once the next is asked for. */
  get getForBody(): GetBlock {
    return Object.assign(this.get, { releasesRuns: this.#releasesRuns })
  }

  /** Throws CONTENT_BLOCKED, and the errors of the source. */
  static async open(
    reading: Reading,
    target: Target,
    { format, ...options }: { readonly format?: Format | undefined } & ReadOptions,
  ): Promise<DagReader> {
    const { source, budget, budgetBytes } = reading
    const { signal } = options
    const reader = new DagReader(target, await source.denylist({ signal }), reading, options)
    // A takedown also answers for content that is no longer pinned.
    reader.#refuse(() => reader.#pathsOf(target.names))
    const root = target.root.toString()
    // An inline CID must be pinned like any other, or a link could put any page on this domain. Its CAR has no block.
    const isEmptyCar = format === 'car' && target.root.code === raw.code && target.root.multihash.code === identity.code
    if (root === PROBE || isEmptyCar) return reader
    const isBlock = target.isRootOnly && format === 'raw' && target.names.length === 0
    const singleBlock = isBlock && { singleBlock: { denylist: reader.#denylist } }
    const read = await source.open(root, { ...options, ...singleBlock, budgetBytes, site: target.address })
    reader.#lifetimeMs = read.lifetimeMs
    reader.#read = read.reserve ? read : budget.open(async (cid) => read(cid, { signal }), { signal, budgetBytes })
    return reader
  }

  /** Reserves the memory of a long response. Throws BUSY. */
  reserve(copies: number): void {
    this.#sender.#read?.reserve?.(copies)
  }

  /** Returns what is at a path, or undefined if it does not exist. Throws CONTENT_BLOCKED. */
  async find(names: readonly string[]): Promise<Entity | undefined> {
    const found = await this.#resolve(names)
    if (found === 'missing') return undefined
    this.#sentPaths = () => this.#pathsOf(names, found)
    this.#refuse(this.#sentPaths)
    return { ...found, names, bytes: await this.#getAny(found.cid) }
  }

  /** Whether a path exists, blocked or not. */
  async has(names: readonly string[]): Promise<boolean> {
    return (await this.#resolve(names)) !== 'missing'
  }

  /** Finds a file in the first of these versions of the site that has it. Throws CONTENT_BLOCKED. */
  async findInVersions(roots: readonly string[], names: readonly string[]) {
    for (const root of roots)
      try {
        const dag = await this.version(root)
        const entity = await dag.find(names)
        const file = entity && (await dag.nodeUnlessDirectory(entity))
        if (entity === undefined || file?.type !== 'file') continue
        this.#sender = dag
        return { root, dag, entity, file }
      } catch (err) {
        // The version has expired, or has just been released.
        if (!isClusterError(err, 'CONTENT_NOT_FOUND')) throw err
      }
    return undefined
  }

  /** Decodes an entity, unless it is a directory. */
  async nodeUnlessDirectory(entity: Entity): Promise<UnixFsNode | undefined> {
    if (this.#cache.directories.has(entity.cid)) return undefined
    const node = await readNode(this.get, entity)
    if (node.type !== 'directory') return node
    this.#cache.directories.add(entity.cid)
    return undefined
  }

  /** Like `getForBody`, for an archive of everything below an entity. Throws CONTENT_BLOCKED if any of that is blocked. */
  getterBelow(entity: Entity): GetBlock {
    this.#refuse(() => this.#pathsOf(entity.names, entity), 'blocksBelow')
    const { check } = this.get
    const get = this.#getter((cid) => {
      this.#refuse(() => [`/ipfs/${cid}`], 'blocksBelow')
      check?.(cid)
    })
    return Object.assign(get, { releasesRuns: this.#releasesRuns })
  }

  /** A walk checks each block when its turn comes, so a takedown also stops the blocks that were read ahead. */
  #getter(check: (cid: CID) => void): GetBlock {
    const get = async (cid: CID) => {
      check(cid)
      return this.#getAny(cid)
    }
    const denylist = this.#denylist
    const isAllowed = (cid: string) => denylist.isEmpty || !denylist.blocks(`/ipfs/${cid}`)
    const { readAhead } = this.#read ?? {}
    if (readAhead !== undefined) {
      const pull: ReadAhead<CID>['pull'] = async (cids, request) => {
        await yieldFairly()
        const texts = cids.map(({ bytes }) => cidFromBytes(bytes))
        const blocked = texts.findIndex((cid) => !isAllowed(cid))
        return blocked === 0 ? [undefined] : readAhead.pull(blocked < 0 ? texts : texts.slice(0, blocked), request)
      }
      return Object.assign(get, { check, readAhead: { pull, allow: readAhead.allow.bind(readAhead) } })
    }
    // A walk names each block several times, and the denylist may have to hash a path to look it up.
    let allowed: readonly string[] = []
    const prefetch = (cids: readonly CID[]) => {
      allowed = cids.map(String).filter((cid) => allowed.includes(cid) || isAllowed(cid))
      this.#read?.prefetch?.(allowed)
    }
    return Object.assign(get, { check, prefetch })
  }

  /** A blocked CID does not block the paths through it, so this does not ask the denylist. */
  readonly #getAny: GetBlock = async (cid) => {
    if (++this.#reads % READS_PER_TURN === 0) await yieldFairly()
    this.#signal.throwIfAborted()
    if (isIdentity(cid) || this.#read === undefined) return cid.multihash.digest
    return this.#read(cid.toString(), { signal: this.#signal })
  }

  async #resolve(names: readonly string[]): Promise<Resolved | 'missing'> {
    const path = `/ipfs/${this.#target.root}${joinPath(names)}`
    const known = this.#cache.paths.get(path)
    if (known !== undefined) {
      // The source decides whether each block on the way is available, and may learn from it where its links are.
      if (known !== 'missing') for (const cid of known.trail) await this.#getAny(cid)
      return known
    }
    let found: Resolved | 'missing' = 'missing'
    try {
      const { cid, steps, blocks, isInside } = await resolvePath(this.#getAny, path)
      found = { cid, steps, trail: blocks.map((block) => block.cid), isInside }
    } catch (err) {
      if (!isClusterError(err, 'PATH_NOT_FOUND')) throw err
    }
    this.#cache.paths.set(path, found)
    return found
  }

  /** Every content path of what is at `names`: from the site, from the root, and from each CID on the way. */
  #pathsOf(names: readonly string[], found?: Resolved): string[] {
    const { root, siteHosts } = this.#target
    const steps = found?.steps ?? [{ cid: root, depth: 0 }]
    return [
      ...siteHosts.flatMap((host) => urlPathsOf(names).map((path) => `/ipns/${host}${path}`)),
      ...steps.map(({ cid, depth }) => `/ipfs/${cid}${joinPath(names.slice(depth))}`),
    ]
  }

  #refuse(paths: () => readonly string[], test: 'blocks' | 'blocksBelow' = 'blocks'): void {
    if (this.#denylist.isEmpty) return
    const path = paths().find((one) => this.#denylist[test](one))
    if (path !== undefined)
      throw new ClusterError('CONTENT_BLOCKED', { path: test === 'blocks' ? path : `a part of ${path}` })
  }
}
