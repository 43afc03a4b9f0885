import type { CidText } from './pin.ts'

/**
 * The first few of the blocks that were asked for, in order, with undefined for each that the source lacks. The caller
 * owns their buffers, which they may share with each other (docs/internals/content.md#who-owns-a-blocks-bytes).
 */
export type BlockRun = readonly (Uint8Array | undefined)[]

export interface PullRequest {
  /** The run ends before the block that would exceed this size, unless that block is the first. */
  readonly bytesMax: number
  /** Becomes true when the caller waits for the run. Until then, it is only reading ahead. */
  readonly isNeeded: boolean
}

/** The memory that one walk of a DAG holds for reading ahead. */
export interface ReadAheadBuffer {
  readonly bytes: number
  /** Asks the walk to drop the blocks that it has read ahead. */
  release(): void
}

/** Lets a walk read the blocks ahead of it in runs, within a limit of memory that it shares with other walks. */
export interface ReadAhead<Cid = CidText> {
  /**
   * Returns verified blocks from the likeliest source. It is only a shortcut: the caller reads a block by other means if
   * its place in the run is undefined, and all of them if the run is empty or the call fails.
   */
  pull(cids: readonly Cid[], request: PullRequest): Promise<BlockRun>
  /** Returns the bytes that the buffer may grow to. */
  allow(buffer: ReadAheadBuffer): number
}
