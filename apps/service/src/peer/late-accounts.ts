import { type AccountsApi, ClusterError, type Logger } from '@cluster/interface'
import { withRefusals } from '@cluster/interface/api'
import { modeOf } from '../config/consensus.ts'
import type { ServiceConfig } from '../config/schema.ts'
import { accountsMarkerOf, hasAccounts, markAccounts } from '../upgrade/accounts-marker.ts'

export interface LateAccounts {
  readonly accounts: AccountsApi
  /** Refuses anonymous requests from now on. Resolves when the marker is on disk, or rejects with DISK_FAILED. */
  requireCredentials(): Promise<void>
  /** Forwards all further calls. Once `caughtUp` resolves, the peer knows whether it has accounts. */
  open(accounts: AccountsApi, caughtUp: Promise<void>): void
  /** Resolves when no write of the marker is pending. */
  flush(): Promise<void>
}

/**
 * The accounts of a peer that may still be starting. Its APIs listen before it has its state, and the proxy forwards to
 * IPFS without any. So a marker file records that they require credentials.
 */
export function lateAccounts(config: ServiceConfig, logger: Logger): LateAccounts {
  const { folder } = modeOf(config)
  let isMarked = hasAccounts(config)
  let opened: AccountsApi | undefined
  let saving = Promise.resolve()
  const listeners = new Set<() => void>()
  const requireCredentials = () => {
    isMarked = true
    for (const listener of listeners) listener()
    const saved = saving.then(() => markAccounts(folder))
    saving = saved.catch((err: unknown) => logger.error('cannot record that this peer requires credentials', { err }))
    return saved
  }
  const real = (): AccountsApi => {
    if (opened === undefined) throw new ClusterError('STARTING', {})
    return opened
  }
  const handlers = {
    get accounts() {
      return opened
    },
  }
  return {
    accounts: {
      ...withRefusals(handlers, () => (opened ? undefined : new ClusterError('STARTING', {}))).accounts,
      get isEnabled() {
        return opened?.isEnabled ?? isMarked
      },
      get requiresCredentials() {
        return isMarked || config.cluster.require_credentials
      },
      get isCaughtUp() {
        return opened?.isCaughtUp ?? false
      },
      onChange(listener) {
        listeners.add(listener)
        return () => void listeners.delete(listener)
      },
      authenticate: (token) => real().authenticate(token),
      authenticateKey: (accessKeyId) => real().authenticateKey(accessKeyId),
      admit: async (...args) => real().admit(...args),
      catchUp: async (...args) => real().catchUp(...args),
      tokensFor: (holder) => real().tokensFor(holder),
      recordUse: (id) => real().recordUse(id),
    },
    requireCredentials,
    flush: () => saving,
    open(accounts, caughtUp) {
      opened = accounts
      const follow = () => void ((isMarked || accounts.isEnabled) && requireCredentials())
      accounts.onChange(follow)
      follow()
      // The daemon reports a failed start.
      caughtUp.then(
        () => {
          if (isMarked && !accounts.isEnabled)
            logger.warn(
              'this peer was prepared for accounts, but its cluster has none. Its APIs still require credentials: to allow anonymous access again, delete this file and restart',
              { file: accountsMarkerOf(folder) },
            )
        },
        () => undefined,
      )
    },
  }
}
