import type { CidText, PeerId } from './pin.ts'

/** What is wrong with a pin on one peer. */
export interface PinFault {
  cid: CidText
  name: string
  why: string
}

/** The result of comparing the pinset with what the IPFS daemon of one peer holds. */
export interface PinsetCheck {
  peer: PeerId
  peername: string
  /** How many pins are allocated to the peer. */
  pins: number
  /** How many of these are still being pinned. */
  pending: number
  /** How many blocks and bytes were read from its disk. */
  blocks: number
  bytes: number
  /** The faults that were found. The peer has started to repair them. */
  faults: readonly PinFault[]
  /** How many more faults there are than in `faults`. */
  more: number
  /**
   * Pins without a fault of which some blocks could not be checked, and the first few with the reason. Missing if there
   * are none, or if the peer is of a release that does not report them.
   */
  notChecked?: { readonly count: number; readonly examples: readonly PinFault[] }
  /** Why not everything could be checked. Empty if it was. */
  error: string
}

export interface VerifyOptions {
  /** Checks only this pin, with all its blocks. */
  readonly cid?: CidText
  /** Checks every block of every pin, not only a random sample. */
  readonly isWhole?: boolean
  /** Checks only the peer that receives the request. */
  readonly local?: boolean
}
