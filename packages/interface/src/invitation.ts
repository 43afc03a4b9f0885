import type { Invitation, NewInvitation } from './api/operations/peers.ts'
import type { MultiaddrText } from './pin.ts'
import type { ChangeOptions } from './runtime.ts'

export interface InviteOptions {
  /** Default: 15 minutes. At most 7 days. */
  readonly ttlMs?: number | undefined
  /** How many peers may use the token. Default: 1. At most 1,000. */
  readonly uses?: number | undefined
  /** Where the new peer can reach the inviting peer. Default: the addresses that the inviting peer announces. */
  readonly addresses?: readonly MultiaddrText[] | undefined
}

/** The invitations that one peer has created. */
export interface LocalInvitations {
  create(options: InviteOptions & ChangeOptions): Promise<NewInvitation>
  list(): Promise<readonly Invitation[]>
  /** Returns undefined if this peer has no such invitation. */
  revoke(id: string, options: ChangeOptions): Promise<Invitation | undefined>
}

export const isInvitationId = (text: string): boolean => /^[0-9a-f]{16}$/.test(text)
