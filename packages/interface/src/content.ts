import type { CidText } from './pin.ts'

/** A file or folder, as a folder or a path names it. */
export interface ContentEntry {
  readonly name: string
  readonly cid: CidText
  /** The bytes of a file. For a folder, the bytes that everything below it takes in IPFS. */
  readonly size: bigint
  readonly isFolder: boolean
}

/** A file that can be read. */
export interface ContentFile extends ContentEntry {
  /** The content, from the beginning. Blocks that are not here are fetched from others. */
  read(): AsyncIterable<Uint8Array>
}
