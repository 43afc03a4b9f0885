import type { ErrorCode } from '@cluster/interface'

/** Why a peer cannot store a pin. Retrying on that peer does not help, so the reconciler chooses another one. */
export type CannotStore = 'no-space' | 'read-only' | 'rejected'

const REASONS: Readonly<Partial<Record<ErrorCode, CannotStore>>> = {
  IPFS_NO_SPACE: 'no-space',
  IPFS_READ_ONLY: 'read-only',
  IPFS_REJECTED: 'rejected',
}

export const cannotStore = (state: string | undefined): state is CannotStore =>
  state === 'no-space' || state === 'read-only' || state === 'rejected'

/** The reason that the error of a pin attempt stands for, if any. */
export const cannotStoreReason = (code: ErrorCode | undefined): CannotStore | undefined => code && REASONS[code]
