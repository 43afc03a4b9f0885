import type { BackupLine, Command } from '@cluster/accounts'
import type { PinEdit } from '@cluster/interface'
import type { Claim } from './claim.ts'

/** What a bulk change does to one claim, account or token. */
export interface Step {
  readonly change: 'add' | 'change' | 'keep' | 'remove'
  readonly pin: Claim
  readonly what: string
  /**
   * True for a client's pin or unpin, which has not been compared with a store yet. Otherwise a claim is being
   * restored, and keeps its timestamp and allocations.
   */
  readonly isFromClient?: boolean
  /** Skips the addition if a client has written the same claim or account since the plan was made. */
  readonly ifMissing?: boolean
  /** For a client's unpin: the one request of the client to remove. */
  readonly requestId?: string | undefined
  /** Changes these options of the claim, as it is when the step is committed. */
  readonly edit?: PinEdit
  /** For an undo: the claim is back already, so it is reported only if its content is not. */
  readonly isRestored?: true
  readonly keepsLink?: true
  readonly linkNote?: string
  readonly staysEnded?: string
  /** For a restored version: the site of its name has served it, and nobody has ended that. */
  readonly wasServed?: true
  /** Why the step fails. */
  readonly error?: string | undefined
  /** Set for an account or a token. `pin` then only has the name to report. */
  readonly record?: { readonly phase: 'accounts' | 'tokens' } & (
    | {
        readonly line: Exclude<BackupLine, { request: unknown }>
        /** For a token: its account is restored too, so the token fails if that has failed. */
        readonly needsAccount?: boolean
      }
    | { readonly command: Command }
  )
}

/** Several owners may claim a CID, so the step of a request is described by its account instead of by `what`. */
export const stepOf = (change: Step['change'], pin: Claim, what = ''): Step => ({
  change,
  pin,
  what: pin.request === undefined ? what : `request of ${pin.request.account}`,
})

export const REMOVED_HERE = 'removed here'

/** The step by which a merge leaves things as they are. */
export const keptByMerge = ({ pin, what }: Step, why: string): Step => ({
  change: 'keep',
  pin,
  what: what === '' ? why : `${what}, ${why}`,
})
