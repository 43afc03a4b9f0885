import {
  type AbortOptions,
  type CidText,
  ClusterError,
  type Denylist,
  type Pinset,
  type PinsetSync,
  type StateChange,
} from '@cluster/interface'
import { Deadline, unlessAborted } from '@cluster/runtime'
import { type GatewayRecord, listRecords, recordOf } from '../records.ts'
import { blockOf } from './block-records.ts'
import { BlockedPaths, pagesOf } from './blocked-paths.ts'
import { ListLoader, type LoaderDeps } from './list-loader.ts'
import { type ContentPath, pathOf } from './paths.ts'
import { listsBlock, listsBlockBelow, type RuleList } from './rule-list.ts'
import { type SiteRoots, siteRoot } from './site-roots.ts'
import { currentLists } from './stored-lists.ts'

type Sync = Pick<PinsetSync, 'isSynced' | 'whenSynced'>

/** How long a request waits for a list of which no version has been read yet. */
const WAIT_MS = 10_000

/** Every path that a record blocks. */
function pathsOf(record: GatewayRecord): ContentPath[] {
  const { path: text, site, files, versions } = blockOf(record)
  const path = pathOf(text)
  if (path === undefined) return []
  if (site === undefined) return [path]
  const parsed = (cids: readonly CidText[]) => cids.flatMap((cid) => pathOf(`/ipfs/${cid}`) ?? [])
  const roots = [path.root, siteRoot(site), ...parsed(versions).map(({ root }) => root)]
  return [...parsed(files), ...roots.flatMap((root) => pagesOf(path.rest).map((rest) => ({ root, rest })))]
}

/** The takedowns of the pinset, in memory. It follows the pinset, so a long download meets later takedowns too. */
export class LiveDenylist implements Denylist {
  readonly #deps: LoaderDeps
  readonly #pinset: Pinset
  readonly #sync: Sync
  readonly #unsubscribe: () => void
  readonly #paths = new BlockedPaths()
  readonly #blocks = new Map<CidText, readonly ContentPath[]>()
  readonly #sites: SiteRoots
  readonly #versions = new Map<CidText, GatewayRecord>()
  /** In the order of their names. */
  #loaders = new Map<string, ListLoader>()
  /** Whether the records have to be listed: at first, and after a snapshot. */
  #isStale = true
  /** While the records are listed: the result, and the changes that it may lack. */
  #listing: { done: Promise<void>; readonly missed: Map<CidText, GatewayRecord | undefined> } | undefined
  #isAwaitingSync = false
  readonly #stopping = new AbortController()

  constructor(deps: LoaderDeps, pinset: Pinset, sync: Sync, sites: SiteRoots) {
    this.#sites = sites
    this.#sync = sync
    this.#deps = deps
    this.#pinset = pinset
    this.#unsubscribe = pinset.onChange((changes) => this.#apply(changes))
  }

  get isEmpty(): boolean {
    return this.#paths.isEmpty && this.#lists().every((list) => list.isEmpty)
  }

  // Lists come second, so that their negations cannot lift what an administrator has blocked.
  blocks(text: string): boolean {
    const path = this.isEmpty ? undefined : pathOf(text)
    return path !== undefined && (this.#isTakenDown(path, 'blocks') || listsBlock(this.#lists(), path))
  }

  blocksBelow(text: string): boolean {
    const path = this.isEmpty ? undefined : pathOf(text)
    return path !== undefined && (this.#isTakenDown(path, 'blocksBelow') || listsBlockBelow(this.#lists(), path))
  }

  /** The first path that is blocked even without a record, whose removal this peer may not have applied yet. */
  findBlockedWithout(record: CidText, paths: readonly string[]): string | undefined {
    const own = this.#blocks.get(record) ?? []
    for (const path of own) this.#paths.count(path, -1)
    try {
      return paths.find((path) => this.blocks(path))
    } finally {
      for (const path of own) this.#paths.count(path, 1)
    }
  }

  /** Resolves when every takedown is in force. Throws CONTENT_UNAVAILABLE. */
  async whenComplete({ signal }: AbortOptions): Promise<void> {
    while (this.#isStale || this.#listing !== undefined)
      await unlessAborted(this.#listing?.done ?? this.#list(), signal)
    let unread = this.#unread()
    if (unread === undefined) return
    const expired = () => this.#unread()?.error ?? new ClusterError('STARTING', {})
    using deadline = new Deadline(this.#deps.clock, WAIT_MS, { signal, expired })
    for (; unread !== undefined; unread = this.#unread()) {
      const { attempted } = unread
      await unlessAborted(attempted, deadline.signal)
      // The list may have been replaced or removed meanwhile.
      if (this.#unread() === unread && unread.attempted === attempted) throw unread.error
    }
  }

  stop(): void {
    this.#unsubscribe()
    this.#stopping.abort(new ClusterError('STOPPED', {}))
    for (const loader of this.#loaders.values()) loader.stop()
  }

  #isTakenDown(path: ContentPath, test: 'blocks' | 'blocksBelow'): boolean {
    if (this.#paths.isEmpty) return false
    return this.#paths[test](path) || this.#sites.of(path.root).some((root) => this.#paths[test]({ ...path, root }))
  }

  #lists(): readonly RuleList[] {
    const lists: RuleList[] = []
    for (const { rules } of this.#loaders.values()) if (rules !== undefined) lists.push(rules)
    return lists
  }

  #unread(): ListLoader | undefined {
    for (const loader of this.#loaders.values()) if (loader.rules === undefined) return loader
    return undefined
  }

  #apply(changes: readonly StateChange[]): void {
    let haveListsChanged = false
    for (const change of changes) {
      if (change.type === 'replaced') {
        this.#isStale = true
        continue
      }
      const [cid, record] = change.type === 'pin' ? [change.pin.cid, recordOf(change.pin)] : [change.cid, undefined]
      this.#listing?.missed.set(cid, record)
      haveListsChanged ||= record?.kind === 'list' || this.#versions.has(cid)
      this.#set(cid, record)
    }
    if (haveListsChanged) this.#loadLists()
  }

  #list(): Promise<void> {
    const missed = new Map<CidText, GatewayRecord | undefined>()
    const { signal } = this.#stopping
    const run = async () => {
      const blocks = await listRecords(this.#pinset, 'block', { signal })
      const lists = await listRecords(this.#pinset, 'list', { signal })
      const sites = await listRecords(this.#pinset, 'site', { signal })
      signal.throwIfAborted()
      if (this.#isStale) return
      for (const cid of [...this.#blocks.keys(), ...this.#versions.keys(), ...this.#sites.records])
        this.#set(cid, undefined)
      for (const record of [...blocks, ...lists, ...sites]) this.#set(record.cid, record)
      for (const [cid, record] of missed) this.#set(cid, record)
      this.#listing = undefined
      this.#loadLists()
    }
    this.#isStale = false
    const done: Promise<void> = run()
      .catch((err: unknown) => {
        this.#isStale = true
        throw err
      })
      .finally(() => {
        if (this.#listing?.done === done) this.#listing = undefined
      })
    this.#listing = { done, missed }
    return done
  }

  #set(cid: CidText, record: GatewayRecord | undefined): void {
    this.#sites.set(cid, record)
    for (const path of this.#blocks.get(cid) ?? []) this.#paths.count(path, -1)
    this.#blocks.delete(cid)
    this.#versions.delete(cid)
    if (record?.kind === 'list') this.#versions.set(cid, record)
    if (record?.kind !== 'block') return
    const paths = pathsOf(record)
    this.#blocks.set(cid, paths)
    for (const path of paths) this.#paths.count(path, 1)
  }

  #loadLists(): void {
    if (this.#isStale || this.#listing !== undefined || this.#stopping.signal.aborted) return
    const wanted = new Map(currentLists(this.#versions.values()).map(({ key, cid }) => [key, cid]))
    const loaders = new Map(this.#loaders)
    for (const [name, cid] of wanted)
      loaders.getOrInsertComputed(name, () => new ListLoader(this.#deps, name)).load(cid)
    for (const [name, loader] of loaders) {
      if (wanted.has(name)) continue
      // Without a leader, the removal of a version can arrive before the version that replaces it.
      if (loader.rules !== undefined && !this.#sync.isSynced) this.#reloadWhenSynced()
      else if (loaders.delete(name)) loader.stop()
    }
    this.#loaders = new Map([...loaders].sort(([a], [b]) => (a < b ? -1 : 1)))
  }

  #reloadWhenSynced(): void {
    if (this.#isAwaitingSync) return
    this.#isAwaitingSync = true
    const reload = () => {
      this.#isAwaitingSync = false
      this.#loadLists()
    }
    // It rejects only when the peer stops.
    this.#sync.whenSynced({ signal: this.#stopping.signal }).then(reload, () => {})
  }
}
