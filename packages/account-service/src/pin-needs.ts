// biome-ignore-all lint/style/noRestrictedImports: this is the view for the tracker

import { Tables } from '@cluster/accounts'
import { type ConsensusSession, ownPinOf, type Pin, requestersOf } from '@cluster/interface'
import type { PinNeeds } from '@cluster/replica'
import { NO_ACCOUNT } from '@cluster/replica'

const UNREQUESTED = [NO_ACCOUNT]

/** Tells the tracker what the requests behind a pin need, so that it does not have to know how they are combined. */
export function pinNeedsOf({ accountLog }: Pick<ConsensusSession, 'accountLog'>): PinNeeds {
  // One account's direct pin must not depend on the rest of the DAG, which another account asks for.
  const needsRoot = (pin: Pin): boolean => {
    if (pin.maxDepth >= 0 || requestersOf(pin).length === 0) return false
    if (ownPinOf(pin)?.maxDepth === 0) return true
    try {
      return accountLog !== undefined && new Tables(accountLog.rows).needs(pin.cid).some(([, , , depth]) => depth === 0)
    } catch {
      // The tracker's state transitions must not throw. If the store is closed or corrupt, keeping the root is safe.
      return true
    }
  }
  return {
    needsRoot,
    accountsOf(pin) {
      const requesters = requestersOf(pin)
      if (requesters.length === 0) return UNREQUESTED
      return ownPinOf(pin) === undefined ? requesters : [...requesters, NO_ACCOUNT]
    },
    rootHandover(pin) {
      // Without requests, the other peers may be Go peers, which cannot confirm a root.
      if (requestersOf(pin).length === 0) return 'pin'
      // No other peer would take over the root of a removed direct request, so an account could block a drain with it.
      return pin.maxDepth < 0 && ownPinOf(pin) === undefined && !needsRoot(pin) ? 'nothing' : 'root'
    },
  }
}
