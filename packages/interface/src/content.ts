import type { CidText } from './pin.ts'

/** The most names in a path of an upload, or of what is published. The paths of a tree grow with the square of its depth. */
export const LEVELS_MAX = 1_000

/** A UnixFS file or directory, as listed in a directory or resolved from a path. */
export interface ContentEntry {
  /** In a recursive listing, the path below the listed directory. Bytes that are not UTF-8 appear as U+FFFD. */
  readonly name: string
  readonly cid: CidText
  /** The file size in bytes. For a directory, the cumulative size of its DAG. */
  readonly size: bigint
  readonly isFolder: boolean
  /** Set if the name is not UTF-8: the name as `decodeFileName` returns it. */
  readonly exactName?: string | undefined
  /** The cumulative size that the link to the entry declares (`Tsize`). */
  readonly dagSize?: bigint | undefined
  /** The POSIX permissions, if they are stored. */
  readonly mode?: number | undefined
  /** The modification time, if it is stored: whole seconds since 1970, and the nanoseconds after them. */
  readonly mtime?: { readonly secs: number; readonly nsecs: number } | undefined
  /** Set for a symlink. */
  readonly target?: string | undefined
  /** Like `exactName`, for the target. */
  readonly exactTarget?: string | undefined
  /** How the entry differs from the `base` of the listing. With `metadata`, only its mode or time does. */
  readonly change?: 'added' | 'removed' | 'modified' | 'metadata' | undefined
  /**
   * Only with `skipsUnreadable`: why the entry cannot be read or decoded. If `isFolder` is set, the directory has been
   * listed before, and lacks some entries. Otherwise the type of the entry is unknown.
   */
  readonly error?: string | undefined
}

/** Selects the entries of a listing. */
export interface FolderOptions {
  /** Each directory is followed by all that is below it. */
  readonly isRecursive?: boolean | undefined
  /** The listing starts with the directory itself, under the name `.`, even if it does not differ from `base`. */
  readonly includesSelf?: boolean | undefined
  /** An IPFS path to compare with. Only the entries that differ are listed, at any depth. */
  readonly base?: string | undefined
  /** Only the entries of the directory itself whose name has this text, and with `isRecursive` what is below them. */
  readonly search?: string | undefined
  /** An entry that is malformed or unavailable is listed with an `error`, and the listing goes on. Not with `base`. */
  readonly skipsUnreadable?: boolean | undefined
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
  /** For a file of several blocks, the size of the content below each link of `block`. */
  readonly partSizes?: readonly bigint[] | undefined
  /** A CARv1 with the blocks along the path, followed by those of the DAG in depth-first order. */
  car(options?: CarOptions): AsyncIterable<Uint8Array>
  /**
   * A tar archive of a UnixFS DAG. Its top entry is `name`, or else the CID. `paths` limits it to these relative paths, what
   * is below them, and the directories on the way. With `skipsUnreadable`, the archive marks the entries that are
   * malformed or unavailable, and goes on (docs/reference/apis.md#damaged-content).
   */
  tar(options?: {
    readonly name?: string | undefined
    readonly paths?: readonly string[] | undefined
    readonly skipsUnreadable?: boolean | undefined
  }): AsyncIterable<Uint8Array>
}
