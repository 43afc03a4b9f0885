import type { CidText } from './pin.ts'

export interface VerifyOptions {
  /** Checks only this pin, with all its blocks. */
  readonly cid?: CidText | undefined
  /** Checks every block of every pin, not only a random sample. */
  readonly isWhole?: boolean
  /** Checks only the peer that receives the request. */
  readonly local?: boolean
}
