/** Rules that both stores apply when they prepare a write. */

import { type CidText, ClusterError, isClusterError, isCommonCid } from '@cluster/interface'
import { cidToBytes, LIBP2P_KEY } from '@cluster/runtime/forms'

/** Throws PIN_INVALID for the key of an IPNS name. It has no content, so pinning it would be retried forever. */
export function assertIsContent(cid: CidText): void {
  if (isCommonCid(cid)) return
  const [version, codec] = cidToBytes(cid)
  if (version === 1 && codec === LIBP2P_KEY)
    throw new ClusterError('PIN_INVALID', {
      why: `${cid} is the key of an IPNS name, not content: pin the path /ipns/KEY instead`,
    })
}

/** A restore does not fail while one peer is available: it plans again with a minimum of 1. */
export const orWithOneReplica = <T>(min: number, plan: (min: number) => Promise<T>): Promise<T> =>
  plan(min).catch((err: unknown) => {
    if (!isClusterError(err, 'NOT_ENOUGH_PEERS') || min <= 1) throw err
    return plan(1)
  })
