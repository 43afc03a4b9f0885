import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { type AccountsApi, ClusterError, type Logger } from '@cluster/interface'
import { writeDurably } from '@cluster/runtime/files'

export interface LateAccounts {
  readonly accounts: AccountsApi
  /** Forwards all further calls. `ready` resolves when the peer has caught up, and so knows whether it has accounts. */
  open(accounts: AccountsApi, ready: Promise<void>): void
}

/**
 * The accounts of a peer that may still be starting. Its APIs listen before it has its state, and the proxy forwards to
 * IPFS without any. So the file `marker` records that accounts are enabled, and keeps anonymous clients out until then.
 */
export function lateAccounts(marker: string, logger: Logger): LateAccounts {
  let isMarked = existsSync(marker)
  let opened: AccountsApi | undefined
  let saving: Promise<unknown> = Promise.resolve()
  const listeners = new Set<() => void>()
  const mark = (isEnabled: boolean) => {
    if (isEnabled !== isMarked)
      saving = saving
        .then(() => (isEnabled ? writeDurably(marker, '') : rm(marker, { force: true })))
        .catch((err: unknown) => logger.error('cannot record whether accounts are enabled', { file: marker, err }))
    isMarked = isEnabled
    for (const listener of listeners) listener()
  }
  const real = (): AccountsApi => {
    if (opened === undefined) throw new ClusterError('STARTING', {})
    return opened
  }
  return {
    accounts: {
      get isEnabled() {
        return isMarked
      },
      whenKnown: () => (opened === undefined ? Promise.reject(new ClusterError('STARTING', {})) : opened.whenKnown()),
      onChange(listener) {
        listeners.add(listener)
        return () => void listeners.delete(listener)
      },
      authenticate: (token) => real().authenticate(token),
      throttle: (account) => real().throttle(account),
      catchUp: async (...args) => real().catchUp(...args),
      list: async (...args) => real().list(...args),
      get: async (...args) => real().get(...args),
      create: async (...args) => real().create(...args),
      setQuota: async (...args) => real().setQuota(...args),
      remove: async (...args) => real().remove(...args),
      tokens: async (...args) => real().tokens(...args),
      createToken: async (...args) => real().createToken(...args),
      revokeToken: async (...args) => real().revokeToken(...args),
      requests: async (...args) => real().requests(...args),
    },
    open(accounts, ready) {
      opened = accounts
      const follow = () => mark(isMarked || accounts.isEnabled)
      accounts.onChange(follow)
      follow()
      // The daemon reports a failed start, after which the marker stays as it is.
      ready.then(
        () => mark(accounts.isEnabled),
        () => undefined,
      )
    },
  }
}
