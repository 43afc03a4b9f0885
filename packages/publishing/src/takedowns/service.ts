import {
  type AbortOptions,
  type AddOptions,
  type AddSource,
  badRequest,
  type ChangeOptions,
  type CidText,
  ClusterError,
  type Denylist,
  errorText,
  type StateReader,
  type Takedown,
  type TakedownApi,
} from '@cluster/interface'
import { asOperation, assertWritable } from '@cluster/peer-kit'
import {
  assertRecordsKnown,
  type GatewayRecord,
  listRecords,
  type RemoveOptions,
  readRecord,
  recordCid,
  removeRecord,
  writeRecord,
} from '../records.ts'
import { type Block, blockEntry, blockOf } from './block-records.ts'
import { type BlockedPath, parseBlockedPath } from './blocked-paths.ts'
import type { LoaderDeps } from './list-loader.ts'
import { LIST_BYTES_MAX, parseList } from './list-parser.ts'
import { LiveDenylist } from './live-denylist.ts'
import { pathOf, quoted } from './paths.ts'
import { SiteLookup, type SiteLookupDeps } from './site-lookup.ts'
import { SiteRoots } from './site-roots.ts'
import { createdAtOf, currentLists, listAddOptions, oldestFirst } from './stored-lists.ts'

const REASON_MAX = 1_000
/** Each list costs a lookup for every block that a gateway serves. */
const LISTS_MAX = 32
/** The files, and the versions, that a repeated takedown accumulates. A site keeps at most half as many versions. */
const CIDS_MAX = 200
const LIST_NAME = /^[A-Za-z0-9][\w.-]{0,63}$/

/** Uploads files as the administrators. `pin` is called with the root, in place of the write of its pin. */
export type Upload = (
  files: AsyncIterable<AddSource>,
  addOptions: AddOptions,
  options: ChangeOptions & { pin(root: { readonly cid: CidText }): Promise<void> },
) => Promise<unknown>

export type TakedownDeps = SiteLookupDeps & LoaderDeps & { readonly state: StateReader; readonly upload: Upload }

const shown = ({ path, reason, createdAt, site, files }: Block): Takedown => ({
  path,
  ...(site && { site: { account: site.account, name: site.name }, files }),
  reason,
  createdAt,
})

function takedownOf(record: GatewayRecord): Takedown {
  const { kind, key, cid, fields } = record
  if (kind !== 'list') return shown(blockOf(record))
  return {
    list: key,
    cid,
    rules: Number(fields.rules) || 0,
    reason: fields.reason ?? '',
    createdAt: createdAtOf(record),
  }
}

const merged = (cids: readonly string[], before: readonly string[] = []) =>
  [...new Set([...cids, ...before])].slice(0, CIDS_MAX)

/** Blocks content on the gateways of all peers. */
export class TakedownService implements TakedownApi {
  readonly #deps: TakedownDeps
  /** Created by the first request, so that a peer without a gateway reads no list. */
  #live: LiveDenylist | undefined
  readonly #sites: SiteLookup
  #unsubscribe: (() => void) | undefined
  #isStopped = false

  constructor(deps: TakedownDeps) {
    this.#deps = deps
    this.#sites = new SiteLookup(deps)
  }

  /** Reads only this peer's state, and the blocks of the lists. */
  async denylist(options: AbortOptions = {}): Promise<Denylist> {
    if (this.#isStopped) throw new ClusterError('STOPPED', {})
    assertRecordsKnown(this.#deps)
    if (this.#live === undefined) {
      const { consensus, policy } = this.#deps
      const roots = new SiteRoots(this.#sites)
      this.#unsubscribe = consensus.accountLog?.onRows(() => roots.forgetVersions())
      this.#live = new LiveDenylist(this.#deps, consensus.pinset, policy.sync, roots)
    }
    await this.#live.whenComplete(options)
    return this.#live
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#unsubscribe?.()
    this.#live?.stop()
  }

  async list(options: AbortOptions = {}): Promise<readonly Takedown[]> {
    const { state, policy } = this.#deps
    if (policy.isInFirstSync()) await policy.catchUp(options)
    const blocks = oldestFirst(await listRecords(state, 'block', options))
    return [...blocks, ...currentLists(await listRecords(state, 'list', options))].map(takedownOf)
  }

  async block(
    input: string,
    options: { readonly reason?: string | undefined } & ChangeOptions = {},
  ): Promise<Takedown> {
    const path = parseBlockedPath(input)
    const given = options.reason?.toWellFormed()
    if (given !== undefined && given.length > REASON_MAX)
      throw badRequest(`the reason has ${given.length} characters: the maximum is ${REASON_MAX}`)
    const { site, found, failure } = await this.#lookUp(path, options)
    const createdAt = Math.round(this.#deps.clock.now())
    const first: Block = { path: path.text, reason: '', createdAt, files: [], versions: [], isExpanded: false }
    let block = first
    // It is written even if it exists, so it does not depend on this peer being in sync.
    const decide = (stored: GatewayRecord | undefined) => {
      const before = stored === undefined ? first : blockOf(stored)
      block = {
        ...before,
        path: path.text,
        reason: given ?? before.reason,
        site: site ?? before.site,
        files: merged(found, before.files),
        versions: merged(site === undefined ? [] : this.#sites.versionsOf(site), before.versions),
      }
      return blockEntry(block)
    }
    await writeRecord(this.#deps, { kind: 'block', key: path.key }, decide, options)
    if (failure !== undefined) {
      const why = `the path is now blocked on the site, but the file's own CID is not, so repeat the takedown (${failure})`
      throw new ClusterError('CONTENT_UNAVAILABLE', { cid: path.text, why })
    }
    return shown(block)
  }

  async unblock(input: string, options: ChangeOptions = {}): Promise<Takedown> {
    const path = parseBlockedPath(input)
    await this.#begin(options)
    const cid = recordCid('block', path.key)
    const stored = await readRecord(this.#deps.consensus.pinset, cid)
    const removal = asOperation(this.#deps, 'unpin', options)
    // The record of the path itself goes last, so that an interrupted call can be repeated.
    if (stored !== undefined && blockOf(stored).isExpanded) await this.#removeExpansion(path, removal)
    const removed = await removeRecord(this.#deps, cid, removal)
    if (removed === undefined) throw new ClusterError('TAKEDOWN_NOT_FOUND', { what: path.text })
    const stillBlocked = await this.#stillBlocked(removed, options)
    return { ...takedownOf(removed), ...(stillBlocked !== undefined && { stillBlocked }) }
  }

  async importList(name: string, text: AsyncIterable<Uint8Array>, options: ChangeOptions = {}): Promise<Takedown> {
    if (!LIST_NAME.test(name))
      throw badRequest(
        `${quoted(name)} cannot be the name of a denylist: use up to 64 letters, digits, dots, hyphens and underscores, starting with a letter or digit`,
      )
    await this.#begin(options)
    const others = currentLists(await listRecords(this.#deps.state, 'list', options)).filter(({ key }) => key !== name)
    if (others.length >= LISTS_MAX) throw badRequest(`a cluster can have ${LISTS_MAX} denylists: merge or remove some`)
    const chunks: Uint8Array[] = []
    const rules = await parseList(keptIn(chunks, text), () => {}, options)
    const imported = await this.#store(name, chunks, rules, options)
    const superseded = (await this.#versionsOf(name, options)).slice(0, -1)
    for (const { cid } of superseded) await removeRecord(this.#deps, cid, options)
    return imported
  }

  async removeList(name: string, options: ChangeOptions = {}): Promise<Takedown> {
    await this.#begin(options)
    const versions = await this.#versionsOf(name, options)
    const newest = versions.at(-1)
    if (newest === undefined) throw new ClusterError('TAKEDOWN_NOT_FOUND', { what: `the list ${quoted(name)}` })
    // The newest goes last, so that no older one comes into force. Its content is kept, so that it can be
    // downloaded and imported again.
    for (const { cid } of versions) await removeRecord(this.#deps, cid, { ...options, hasGrace: cid === newest.cid })
    return takedownOf(newest)
  }

  /** Content that cannot be read must not prevent a takedown, so that failure is returned. */
  async #lookUp(
    path: BlockedPath,
    options: AbortOptions,
  ): Promise<Pick<Block, 'site'> & { found: CidText[]; failure?: string }> {
    if (path.root.host === undefined || this.#deps.consensus.accountLog === undefined) return { found: [] }
    await this.#begin(options)
    const site = await this.#sites.siteAt(path.root)
    try {
      return { site, found: site === undefined ? [] : await this.#sites.filesAt(site, path, options) }
    } catch (err) {
      options.signal?.throwIfAborted()
      return { site, found: [], failure: errorText(err) }
    }
  }

  /** Returns a path of a removed takedown that the gateways go on refusing. */
  async #stillBlocked(removed: GatewayRecord, options: AbortOptions): Promise<string | undefined> {
    const { consensus, policy, logger } = this.#deps
    const { path, files, versions } = blockOf(removed)
    const inVersions = versions.map((cid) => path.replace(/^\/ipns\/[^/]+/, `/ipfs/${cid}`))
    const paths = [path, ...files.map((cid) => `/ipfs/${cid}`), ...inVersions]
    // A peer without a gateway does not keep the lists in memory.
    const denylist =
      this.#live ?? new LiveDenylist(this.#deps, consensus.pinset, policy.sync, new SiteRoots(this.#sites))
    try {
      await denylist.whenComplete(options)
      const blocked = denylist.findBlockedWithout(removed.cid, paths)
      if (blocked !== undefined || denylist.isEmpty) return blocked
      return denylist.findBlockedWithout(removed.cid, await this.#ownPaths(path, options))
    } catch (err) {
      // The removal has been committed, so it must not be reported as a failure.
      logger.warn('cannot check whether an unblocked path has another takedown', { path, err })
      return undefined
    } finally {
      if (denylist !== this.#live) denylist.stop()
    }
  }

  /** The file at `/ipfs/ROOT/PATH`, by its own CID, which the takedown of such a path does not store. */
  async #ownPaths(text: string, options: AbortOptions): Promise<string[]> {
    const [, root] = /^\/ipfs\/([^/]+)\/./.exec(text) ?? []
    const path = pathOf(text)
    if (root === undefined || path === undefined) return []
    return (await this.#sites.filesIn(root, [root], path, options)).map((cid) => `/ipfs/${cid}`)
  }

  /** Removes the records that release 1.1.0 has stored for the path under the site's other hosts and its versions. */
  async #removeExpansion({ root, rest, key }: BlockedPath, options: RemoveOptions): Promise<void> {
    const site = await this.#sites.siteAt(root)
    if (site === undefined) return
    for (const record of await listRecords(this.#deps.state, 'block', options)) {
      const block = blockOf(record)
      const path = pathOf(block.path)
      if (record.key === key || block.site !== undefined || path?.rest !== rest) continue
      if (await this.#sites.includes(site, path.root)) await removeRecord(this.#deps, record.cid, options)
    }
  }

  async #begin(options: AbortOptions): Promise<void> {
    assertWritable(this.#deps)
    await this.#deps.policy.catchUp(options)
  }

  async #versionsOf(name: string, options: AbortOptions): Promise<GatewayRecord[]> {
    return oldestFirst((await listRecords(this.#deps.state, 'list', options)).filter(({ key }) => key === name))
  }

  /** Adds the list. Its record takes the place of the upload's pin. */
  async #store(name: string, chunks: readonly Uint8Array[], rules: number, options: ChangeOptions): Promise<Takedown> {
    const { clock } = this.#deps
    const imported = { list: name, cid: '', rules, reason: '', createdAt: 0 }
    const pin = async ({ cid }: { readonly cid: string }) => {
      const newest = (await this.#versionsOf(name, options)).at(-1)
      // The newest version is in force, so this one must be newer even if the clocks of two peers differ.
      const createdAt = Math.max(Math.round(clock.now()), newest === undefined ? 0 : createdAtOf(newest) + 1)
      const entry = { title: `denylist ${name}`, fields: { rules: String(rules), 'created-at': String(createdAt) } }
      await writeRecord(this.#deps, { kind: 'list', key: name, cid }, () => entry, options)
      Object.assign(imported, { cid, createdAt })
    }
    const file = { type: 'file', path: `${name}.deny`, content: streamOf(chunks) } as const
    const size = chunks.reduce((sum, { length }) => sum + length, 0)
    await this.#deps.upload(streamOf([file]), listAddOptions(size), { ...options, pin })
    return imported
  }
}

async function* streamOf<T>(items: readonly T[]): AsyncGenerator<T> {
  yield* items
}

/** Passes the bytes on, and keeps a copy, since nothing is stored before all of them are known to be valid. */
async function* keptIn(chunks: Uint8Array[], bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let size = 0
  for await (const chunk of bytes) {
    size += chunk.length
    if (size > LIST_BYTES_MAX) throw badRequest(`the denylist has more than ${LIST_BYTES_MAX} bytes: split it`)
    chunks.push(new Uint8Array(chunk))
    yield chunk
  }
}
