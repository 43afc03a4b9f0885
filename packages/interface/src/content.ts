import type { CidText } from './pin.ts'

/** A UnixFS file or directory, as listed in a directory or resolved from a path. */
export interface ContentEntry {
  readonly name: string
  readonly cid: CidText
  /** The file size in bytes. For a directory, the cumulative size of its DAG. */
  readonly size: bigint
  readonly isFolder: boolean
}

/** A file that can be read. */
export interface ContentFile extends ContentEntry {
  /** Streams the content, or a range of it. Blocks that are not stored locally are fetched from the network. */
  read(range?: ByteRange): AsyncIterable<Uint8Array>
}

/** A part of a file: from the offset `start` up to, but not including, `end`. */
export interface ByteRange {
  readonly start: number
  readonly end: number
}

/** Selects the blocks of a CAR, as in the IPFS trustless gateway specification. */
export interface CarOptions {
  /** `block` is the root block, `entity` a whole file or the listing of a directory, and `all` (the default) the DAG. */
  readonly scope?: 'block' | 'entity' | 'all' | undefined
  /** Only the blocks that hold these bytes of a file. `to` is inclusive, and negative offsets count from the end. */
  readonly entityBytes?: { readonly from: number; readonly to?: number | undefined } | undefined
  /** Repeats a block wherever the DAG links to it. */
  readonly hasDuplicates?: boolean | undefined
}

/** The DAG at a path. Blocks that are not stored locally are fetched from the network. */
export interface ContentDag {
  /** The last segment of the path. */
  readonly name: string
  readonly cid: CidText
  /** The root block. */
  readonly block: Uint8Array
  /** The cumulative size of the DAG, as its root block declares it. */
  readonly size: bigint
  /** Set if the DAG is a UnixFS file, or a symlink, whose content is its target. */
  readonly file: ContentFile | undefined
  /** A CARv1 with the blocks along the path, followed by those of the DAG in depth-first order. */
  car(options?: CarOptions): AsyncIterable<Uint8Array>
  /** A tar archive of a UnixFS DAG. Its top entry is named after the CID. */
  tar(): AsyncIterable<Uint8Array>
}
