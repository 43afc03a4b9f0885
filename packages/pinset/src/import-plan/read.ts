import type { Pin } from '@cluster/interface'

/** What a source knows about the origin of a pin. */
interface Provenance {
  /** Kubo holds the CID only as a part of another pin. It is neither pinned nor unpinned. */
  isIndirect?: boolean
  /** A cluster may have made this pin in Kubo, which knows none of its options. An existing pin stays as it is. */
  keepsExisting?: boolean
  /** Other CIDs in the name or metadata of a row. They are neither pinned nor unpinned. */
  mentions?: readonly string[]
  /** The pin shows that its source lists only a part of the pinset, for this reason. Nothing is unpinned. */
  whyPartial?: string
  /** The pin is from the text of `pin ls`, which omits metadata and origins, and escapes names. */
  isPrinted?: boolean
}

/** An item read from a source, or the reason why it is invalid. `at` is its location, such as `line 3`. */
export type Read<T> = ({ at: string; value: T } & Provenance) | { at: string; cid: string | undefined; why: string }

export type ReadPin = Extract<Read<Pin>, { value: Pin }>
