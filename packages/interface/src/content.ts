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
  /** Streams the content from the start. Blocks that are not stored locally are fetched from the network. */
  read(): AsyncIterable<Uint8Array>
}
