import type { CidText, PeerId } from './pin.ts'

/** What is wrong with a pin on one peer. */
export interface PinFault {
  cid: CidText
  name: string
  why: string
  /** Up to 20 files and directories in which bad or malformed blocks were found, as paths within the pin. The root is `/`. */
  files?: readonly string[]
  /** Set if `files` is incomplete. */
  hasMoreFiles?: boolean
}

/** The result of comparing the pinset with what the IPFS daemon of one peer holds. */
export interface PinsetCheck {
  peer: PeerId
  peername: string
  /** How many pins are allocated to the peer. */
  pins: number
  /** How many of the allocated pins are still being pinned. */
  pending: number
  /** How many blocks and bytes were read from the peer's disk. */
  blocks: number
  bytes: number
  /** The faults that were found. The peer has started to repair them. */
  faults: readonly PinFault[]
  /** Number of faults beyond those listed in `faults`. */
  more: number
  /**
   * The pins that showed no fault but had blocks that could not be checked. The value gives their count and a few
   * examples with reasons. It is missing if there are no such pins.
   */
  notChecked?: { readonly count: number; readonly examples: readonly PinFault[] }
  /**
   * The pins whose blocks are intact, but not all valid UnixFS. No repair can change that, since every replica is the
   * same. Missing if there are none.
   */
  malformed?: { readonly count: number; readonly examples: readonly PinFault[] }
  /** Why the check is incomplete. Empty if it is complete. */
  error: string
  /**
   * The unhealthy pins among those that existed when the check started. Only the last result of a check of all pins on
   * all peers has it.
   */
  replicas?: { readonly underReplicated: number; readonly unavailable: number }
}

export interface VerifyOptions {
  /** Checks only this pin, with all its blocks. */
  readonly cid?: CidText
  /** Checks every block of every pin, not only a random sample. */
  readonly isWhole?: boolean
  /** Checks only the peer that receives the request. */
  readonly local?: boolean
}
