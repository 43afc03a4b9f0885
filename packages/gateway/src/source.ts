import {
  type AbortOptions,
  type BlockReader,
  type CidText,
  ClusterError,
  type Denylist,
  type GatewaySource,
} from '@cluster/interface'
import { isIdentity, parseCid } from '@cluster/runtime/forms'
import type { GatewayConfig } from './section.ts'

/** Blocks that a gateway may serve to anyone, such as a `Map` from CIDs to bytes. */
interface BlockLookup {
  /** Returns undefined or null for a missing block. The gateway does not check the bytes against the CID. */
  get(cid: CidText, options?: AbortOptions): Uint8Array | undefined | null | Promise<Uint8Array | undefined | null>
}

export type Source = (BlockLookup | Pick<GatewaySource, 'open'>) & Partial<Omit<GatewaySource, 'open'>>

const NO_TAKEDOWNS: Denylist = { isEmpty: true, blocks: () => false, blocksBelow: () => false }
/** The start of every CIDv1 that has a CIDv0: dag-pb with 32 bytes of SHA-256. */
const HAS_V0 = /^bafybei[a-h]/

/** A subdomain names the CIDv1 of a block that may be stored under its CIDv0. */
function versionsOf(text: CidText): ReadonlySet<CidText> {
  const cid = parseCid(text).toV1()
  return new Set([text, `${cid}`, ...(HAS_V0.test(`${cid}`) ? [`${cid.toV0()}`] : [])])
}

async function openBlocks(blocks: BlockLookup, root: CidText, options?: AbortOptions): Promise<BlockReader> {
  const read: BlockReader = async (cid, call) => {
    for (const version of versionsOf(cid)) {
      const bytes = await blocks.get(version, call)
      if (bytes != null) return bytes
    }
    throw new ClusterError('CONTENT_NOT_FOUND', { cid })
  }
  // An inline block is served without a read, so a link could otherwise put any page on this domain.
  if (isIdentity(parseCid(root))) await read(root, options)
  return read
}

async function open(source: Source, ...args: Parameters<GatewaySource['open']>): Promise<BlockReader> {
  if (!('open' in source)) return openBlocks(source, ...args)
  const read = await source.open(...args)
  // A database has an `open` of its own. Falling back to `get` could serve a root that `open` meant to refuse.
  if (typeof read !== 'function')
    throw new TypeError('source.open returned no function. To serve a database, pass { get: (cid) => db.get(cid) }')
  return read
}

/** A source whose `open` also learns the site that the root was found at. */
export type CompleteSource = Omit<GatewaySource, 'open'> & { readonly open: Required<GatewaySource>['openPublished'] }

async function openPublished(source: Source, ...[root, options]: Parameters<CompleteSource['open']>) {
  if (source.openPublished !== undefined) return source.openPublished(root, options)
  // A source with nothing but `get` cannot publish anything else than what it returns.
  const isPlain = !('open' in source) && source.resolveSite === undefined
  if (options?.site !== undefined || isPlain) return open(source, root, options)
  throw new ClusterError('CONTENT_NOT_FOUND', { cid: root, isPublishedOnly: true })
}

/** Fills in what a source lacks. Every read starts with `open`, so that is where `serve` applies. */
export const completeSource = (source: Source, { serve }: Pick<GatewayConfig, 'serve'>): CompleteSource => ({
  open: (root, options) => (serve === 'published' ? openPublished : open)(source, root, options),
  resolveSite: async (address, options) => source.resolveSite?.(address, options),
  denylist: async (options) => (source.denylist === undefined ? NO_TAKEDOWNS : source.denylist(options)),
})
