import { existsSync } from 'node:fs'
import { type AccountsApi, type Clock, ClusterError, type Logger } from '@cluster/interface'
import { within } from '@cluster/runtime'
import type { ConsensusMode } from '../config/consensus.ts'
import { accountsMarkerOf, markAccounts, noAccountsMarkerOf } from '../upgrade/account-markers.ts'

export interface LateAccounts {
  readonly accounts: AccountsApi
  /** Forwards all further calls. Once `caughtUp` resolves, the peer knows whether it has accounts. */
  open(accounts: AccountsApi, caughtUp: Promise<void>): void
  /** Resolves when the markers are on disk. */
  flush(): Promise<void>
}

/** How long an anonymous read waits for a new peer to open its state. */
const OPEN_WAIT_MS = 5_000

/**
 * The accounts of a peer that may still be starting. Its APIs listen before it has its state, and the proxy forwards to
 * IPFS without any. So two marker files record what the peer last knew (docs/operations/accounts.md#starting-peers).
 */
export function lateAccounts(mode: ConsensusMode, clock: Clock, logger: Logger): LateAccounts {
  const { folder } = mode
  let isMarked = existsSync(accountsMarkerOf(folder))
  let isCaughtUp = false
  let opened: AccountsApi | undefined
  const opening = Promise.withResolvers<AccountsApi>()
  let saving = Promise.resolve()
  const listeners = new Set<() => void>()
  const mark = (isEnabled: boolean) => {
    if (mode.name === 'raft')
      saving = saving
        .then(() => markAccounts(folder, isEnabled))
        .catch((err: unknown) => logger.error('cannot record whether accounts are enabled', { err }))
    isMarked = isEnabled
    for (const listener of listeners) listener()
  }
  const starting = () => Promise.reject(new ClusterError('STARTING', {}))
  const whenKnown: AccountsApi['whenKnown'] = (effect) => {
    if (effect === 'write') return opened === undefined ? starting() : opened.whenKnown(effect)
    if (isCaughtUp || mode.name !== 'raft' || existsSync(noAccountsMarkerOf(folder))) return undefined
    return within(clock, OPEN_WAIT_MS, {}, () => opening.promise).then(
      (accounts) => accounts.whenKnown(effect),
      starting,
    )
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
      whenKnown,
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
    flush: () => saving,
    open(accounts, caughtUp) {
      opened = accounts
      const follow = () => (isMarked || accounts.isEnabled) && mark(true)
      accounts.onChange(follow)
      follow()
      opening.resolve(accounts)
      // The daemon reports a failed start, after which the markers stay as they are.
      caughtUp.then(
        () => {
          isCaughtUp = true
          if (!isMarked) mark(false)
          else if (!accounts.isEnabled)
            logger.warn(
              'this peer had accounts, but its current state has none. Its APIs still require credentials: to allow anonymous access again, delete this file and restart',
              { file: accountsMarkerOf(folder) },
            )
        },
        () => undefined,
      )
    },
  }
}
