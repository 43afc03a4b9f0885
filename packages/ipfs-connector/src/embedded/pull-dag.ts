import { type BlockKey, hasKnownHash, isLeaf, keyOf, linksOf, walkInOrder } from '@cluster/connector-kit'
import type { BlockRun, PullRequest, ReadAhead } from '@cluster/interface'
import { unlessAborted } from '@cluster/runtime'
import { FingerprintSet } from '@cluster/runtime/fingerprints'
import { cidFromBytes, isIdentity } from '@cluster/runtime/forms'
import type { CID } from 'multiformats/cid'
import type { Work } from './garbage-collector.ts'
import { ancestorBelow, type PinnedSubtrees } from './pinned-subtrees.ts'
import { DAG_PB, type Repo } from './repo.ts'
import type { StoredBlock } from './store/stored-block.ts'

const MISSING = new Error('no member has supplied the block')

/**
 * The blocks that are on their way into the repository, so that versions which are pinned together pull each once.
 * `requests` are those of all the pins that wait for the pull.
 */
export class Pulls extends Map<BlockKey, { readonly ended: Promise<void>; readonly requests: PullRequest[] }> {}

export interface PullDeps {
  readonly repo: Pick<Repo, 'stats' | 'getRun'>
  readonly pulls: Pulls
  readonly work: Work
  readonly subtrees: PinnedSubtrees
  readonly members: ReadAhead
  readonly store: (blocks: readonly StoredBlock[]) => Promise<void>
  /** Called for each block, whether it was pulled or found. */
  readonly onBlock: (bytes: number) => void
  readonly signal: AbortSignal
}

interface Link {
  readonly cid: CID
  readonly ancestor: string | undefined
}

/**
 * Walks a DAG as far as no other pin has it, and pulls the blocks that the repository lacks from the members. Returns false
 * at the first block that no member supplies.
 */
export async function pullDag(deps: PullDeps, root: CID): Promise<boolean> {
  const { members, subtrees, signal, onBlock } = deps
  await using source = new Source(deps)
  const readAhead: ReadAhead<CID> = { pull: source.pull, allow: (buffer) => members.allow(buffer) }
  const reached = new FingerprintSet()
  const follow = ({ cid, ancestor: own }: Link, data: Uint8Array, isSkipped: boolean) => {
    const links = isSkipped ? [] : linksOf(cid, data)
    const ancestor = ancestorBelow(cid, data, own)
    // The same bytes may have links under one codec and none under another.
    const unreached = links.filter((link) => reached.add(`${link.code} ${keyOf(link)}`))
    return {
      value: source.leafBytes.get(data) ?? data.length,
      links: unreached.map((link) => ({ cid: link, ancestor })),
    }
  }
  const open = (link: Link, data: Uint8Array) => {
    const skips = source.leafBytes.has(data) || subtrees.skips(link.cid, data, link.ancestor)
    return skips instanceof Promise
      ? skips.then((isSkipped) => follow(link, data, isSkipped))
      : follow(link, data, skips)
  }
  const getter = Object.assign(source.get, { readAhead, releasesRuns: true })
  try {
    for await (const bytes of walkInOrder(getter, { root: { cid: root, ancestor: undefined }, open })) {
      signal.throwIfAborted()
      onBlock(bytes)
    }
    return true
  } catch (err) {
    signal.throwIfAborted()
    if (err !== MISSING) throw err
    return false
  }
}

interface Wanted {
  readonly cid: CID
  readonly key: BlockKey
}

/**
 * Reads runs from the repository, and what that lacks from the members. It stores each pulled run before it returns it,
 * so a pack has the blocks in the runs in which a download reads them.
 */
class Source implements AsyncDisposable {
  /** A stored leaf is not read. An empty array stands for it, whose entry here has its size. */
  readonly leafBytes = new WeakMap<Uint8Array, number>()
  readonly #deps: PullDeps
  /** The last write. The repository completes them in order. */
  #writing: Promise<void> | undefined
  #isDisposed = false
  /** Set once all members were asked for a block in vain. They are asked for no more. */
  #hasGivenUp = false

  constructor(deps: PullDeps) {
    this.#deps = deps
  }

  readonly get = async (cid: CID): Promise<Uint8Array> => {
    const [data] = isIdentity(cid) ? [cid.multihash.digest] : await this.pull([cid], { bytesMax: 0, isNeeded: true })
    if (data === undefined) throw MISSING
    return data
  }

  readonly pull = async (cids: readonly CID[], request: PullRequest): Promise<BlockRun> => {
    const { pulls: running, signal } = this.#deps
    const wanted = cids.map((cid) => ({ cid, key: keyOf(cid) }))
    const first = wanted[0]?.key ?? ''
    for (let other = running.get(first); other !== undefined; other = running.get(first)) {
      other.requests.push(request)
      await unlessAborted(other.ended, signal)
    }
    const taken = wanted.findIndex(({ key }) => running.has(key))
    const own = taken < 0 ? wanted : wanted.slice(0, taken)
    const { promise, resolve } = Promise.withResolvers<void>()
    const pull = { ended: promise, requests: [request] }
    for (const { key } of own) running.set(key, pull)
    try {
      return await this.#read(own, {
        bytesMax: request.bytesMax,
        get isNeeded() {
          return pull.requests.some(({ isNeeded }) => isNeeded)
        },
      })
    } finally {
      for (const { key } of own) running.delete(key)
      resolve()
    }
  }

  /** A pin that has ended stores nothing more, since nothing would hold those blocks. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true
    await Promise.allSettled([this.#writing])
  }

  async #read(wanted: readonly Wanted[], request: PullRequest): Promise<BlockRun> {
    const { repo, work, signal } = this.#deps
    signal.throwIfAborted()
    await Promise.all(wanted.map(({ key }) => work.hold(key)))
    const stats = await repo.stats(wanted.map(({ key }) => key))
    const blocks = new Map<Wanted, Uint8Array | undefined>()
    const [inner, missing]: [Wanted[], Wanted[]] = [[], []]
    for (const [i, block] of wanted.entries()) {
      const stat = stats[i]
      if (stat === undefined) missing.push(block)
      else if (isLeaf(block.cid) || (block.cid.code === DAG_PB && stat.isLeaf))
        blocks.set(block, this.#standInFor(stat.size))
      else inner.push(block)
    }
    const keys = inner.map(({ key }) => key)
    const [read, pulled] = await Promise.all([
      keys.length > 0 ? repo.getRun(keys, request.bytesMax) : [],
      this.#pullMissing(missing, request),
    ])
    for (const [i, block] of inner.slice(0, read.length).entries()) blocks.set(block, read[i])
    for (const [i, block] of missing.slice(0, pulled.length).entries()) blocks.set(block, pulled[i])
    const end = wanted.findIndex((block) => !blocks.has(block))
    return wanted.slice(0, end < 0 ? undefined : end).map((block) => blocks.get(block))
  }

  async #pullMissing(missing: readonly Wanted[], request: PullRequest): Promise<BlockRun> {
    const { members, store, signal } = this.#deps
    // The repository stores only verified blocks.
    const isVerifiable = missing.length > 0 && missing.every(({ cid }) => hasKnownHash(cid))
    const mayPull = isVerifiable && !this.#hasGivenUp
    const run = mayPull
      ? await members.pull(
          missing.map(({ cid }) => cidFromBytes(cid.bytes)),
          request,
        )
      : []
    this.#hasGivenUp ||= mayPull && run.length === 0
    if (run.length === 0 || this.#isDisposed) return missing.map(() => undefined)
    signal.throwIfAborted()
    this.#writing = store(missing.flatMap(({ key }, i) => (run[i] === undefined ? [] : { key, data: run[i] })))
    await this.#writing
    return run
  }

  #standInFor(size: number): Uint8Array {
    const leaf = new Uint8Array()
    this.leafBytes.set(leaf, size)
    return leaf
  }
}
