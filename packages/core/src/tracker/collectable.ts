import { isUndecodable } from '@cluster/connector-kit'
import {
  type AbortOptions,
  ADMIN_ACCOUNT,
  type CidText,
  errorText,
  isClusterError,
  ownPinOf,
  type Pin,
  requestersOf,
} from '@cluster/interface'
import type { TrackerDeps } from './deps.ts'
import { hasAllBlocks } from './root-checks.ts'

/**
 * Whether garbage collection may delete the local blocks of an allocated pin that IPFS has just failed to pin
 * (docs/content.md#garbage-collection).
 */
export async function mayCollectDespite(
  deps: TrackerDeps,
  failure: unknown,
  cid: CidText,
  options: AbortOptions,
): Promise<boolean> {
  if (isClusterError(failure, 'PINNED_BY_USER')) return true
  const isNotHere = isClusterError(failure, 'CONTENT_NOT_HERE')
  if (isNotHere && failure.data.unreadable === undefined) return true
  if (!isNotHere && !isUndecodable(errorText(failure))) return false
  const pin = await deps.state.get(cid)
  if (pin === undefined) return isNotHere
  if (isNotHere && !(await hasAllBlocks(deps.ipfs, pin, options))) return true
  const areHeld = async (replicas: number) =>
    (await deps.handover({ ...pin, replicationFactorMin: replicas }, options)).held >= replicas
  // An account must not be able to block collection for good, so its content is only kept for a peer that can pin it.
  if (isNotHere && isOnlyForAccounts(pin)) return !deps.mayBeOnEmbeddedNode?.(pin) || areHeld(1)
  // This node can never pin such content, so only a surplus copy is given up.
  return pin.replicationFactorMax > 0 && areHeld(pin.replicationFactorMax)
}

/** Whether no administrator needs the blocks below the root. */
const isOnlyForAccounts = (pin: Pin): boolean =>
  (ownPinOf(pin)?.maxDepth ?? 0) === 0 && !requestersOf(pin).includes(ADMIN_ACCOUNT)
