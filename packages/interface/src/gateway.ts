import type { CidText } from './pin.ts'
import type { ReadAhead } from './pull.ts'
import type { AbortOptions } from './runtime.ts'

/**
 * Where a site is published: under a host name of its own, or under a subdomain of each domain of the gateway, such as
 * `blog` or `blog.alice`. Both are in lower case, without a port or a final dot.
 */
export type SiteAddress =
  { readonly host: string; readonly subdomain?: undefined } | { readonly subdomain: string; readonly host?: undefined }

/** Returns a block that has been checked against its CID. */
export interface BlockReader {
  (cid: CidText, options?: AbortOptions): Promise<Uint8Array>
  /** Reads runs of the blocks that will be needed next. */
  readonly readAhead?: ReadAhead
  /** Names the blocks that will be asked for next. It is not called if there is `readAhead`. */
  readonly prefetch?: (cids: readonly CidText[]) => void
  /**
   * Called before a response starts that may wait for its client, and that keeps this many copies of a block meanwhile.
   * Throws BUSY. A reader that has this limits its own memory and read-ahead.
   */
  readonly reserve?: (copies: number) => void
  /** The time until the content expires, if it does. Caches are told to keep it no longer. */
  readonly lifetimeMs?: number
}

/** The takedowns. A path is `/ipfs/CID` or `/ipns/HOST`, followed by decoded names. */
export interface Denylist {
  readonly isEmpty: boolean
  blocks(path: string): boolean
  /** Whether a rule is known to block something below the path, which an archive of the path would contain. */
  blocksBelow(path: string): boolean
}

/** What a source knows about a site besides its root. `account` and `name` are the same for all hosts and versions. */
export interface SiteDetails {
  readonly account: string
  /** The named pin. */
  readonly name: string
  /** Whether directory listings and archives are served even if the site has an index page. */
  readonly hasListings: boolean
  /** The versions that were published before the current one, newest first. Open pages get their scripts from them. */
  earlierVersions(): readonly CidText[]
}

/**
 * What a gateway reads. Each method may throw BUSY, and STARTING, CATCHING_UP or NOT_SYNCED until a peer has applied
 * what it missed while it was away. A peer that keeps running needs no quorum.
 */
export interface GatewaySource {
  /**
   * Returns a reader for `root` and for the blocks that it links to, directly or not. Throws CONTENT_NOT_FOUND unless
   * `root` is part of a pin. The reader throws CONTENT_NOT_FOUND for a block that is not part of a pin, and
   * CONTENT_UNAVAILABLE for one that no peer returns. With `isLocal`, only this peer's IPFS node is read.
   *
   * `budgetBytes` is the memory that all responses together may hold, each until its `signal` aborts. The gateway
   * enforces it, unless the reader has `reserve`.
   */
  open(
    root: CidText,
    options?: { readonly isLocal?: boolean; readonly budgetBytes?: number } & AbortOptions,
  ): Promise<BlockReader>
  /**
   * Replaces `open` on a gateway that serves only what is published. `root` must be a version of the site at `site` or,
   * without that, published by its CID. Once it no longer is, the reader also throws CONTENT_NOT_FOUND. Without this
   * method, such a gateway serves only sites.
   *
   * `singleBlock` is set if a client wants only the block `root`. That may then also be inside a published root, unless
   * the denylist blocks anything below a block on the way.
   */
  openPublished?(
    root: CidText,
    options?: {
      readonly site?: SiteAddress | undefined
      readonly singleBlock?: { readonly denylist: Denylist }
    } & Parameters<GatewaySource['open']>[1],
  ): Promise<BlockReader>
  /**
   * Returns the newest replicated version of a site, or undefined if nothing is published at the address. It may call
   * `onDetails` before it returns a version. Otherwise the site has listings, and no earlier versions.
   */
  resolveSite(
    address: SiteAddress,
    options?: { readonly onDetails?: (details: SiteDetails) => void } & AbortOptions,
  ): Promise<CidText | undefined>
  /** Returns the current takedowns. Throws CONTENT_UNAVAILABLE if a list cannot be read, so that nothing is served. */
  denylist(options?: AbortOptions): Promise<Denylist>
}

/** A named pin that is published at an address, or a host that an account may publish under. */
export type Site = SiteAddress & {
  readonly account: string
  /** The named pin. Undefined for a host that the account has been given, but does not use. */
  readonly name?: string | undefined
  /** The version that is served. Undefined until one is replicated. */
  readonly cid?: CidText | undefined
  /** Whether it serves listings and archives despite an index page. Undefined from a peer that always does. */
  readonly hasListings?: boolean | undefined
}

/** Without `host`, the site gets a subdomain: `label`, or else `name`, followed by the account unless that is `admin`. */
export interface WantedSite {
  readonly name: string
  readonly label?: string | undefined
  readonly host?: string | undefined
  /** Serves directory listings and archives even if there is an index page. Default: as before, or false. */
  readonly hasListings?: boolean | undefined
  /** Also publishes the hidden entries of the versions that the named pin has now. */
  readonly allowsHidden?: boolean | undefined
}

/** How browsers reach the gateway of a peer. */
export interface GatewayInfo {
  /** Such as `https://example.net` or `http://localhost:8080`. Undefined if the peer has no gateway. */
  readonly url: string | undefined
  /** Whether a site has the URL's host, which then serves no CIDs. */
  readonly isSiteHost?: boolean | undefined
  /** Whether the gateway serves subdomains of the URL's host. */
  readonly hasSubdomains: boolean
  /** All domains whose subdomains it serves. */
  readonly domains?: readonly string[] | undefined
  /** Whether it serves only sites and the CIDs that were published without one. */
  readonly isPublishedOnly?: boolean | undefined
  /** The peer checks content before it becomes public. Without this, the ctl of 2.0.0 publishes no stored content. */
  readonly checksContent?: boolean | undefined
}

/** A blocked path and everything below it, or an imported list. */
export type Takedown = {
  readonly reason: string
  readonly createdAt: number
  /** The named pin under whose addresses and versions the path is blocked. */
  readonly site?: { readonly account: string; readonly name: string } | undefined
  /** The CIDs that the site had at the path, which are blocked wherever they appear. */
  readonly files?: readonly CidText[] | undefined
  /** Only from `unblock`: a path of the same content that another takedown or a list blocks. */
  readonly stillBlocked?: string | undefined
} & (
  | { readonly path: string; readonly list?: undefined }
  | { readonly list: string; readonly cid: CidText; readonly rules: number; readonly path?: undefined }
)
