/**
 * A stored request in the shapes that the APIs show. Nothing here depends on other accounts' requests. The search mark
 * does, so it is left out.
 */

import type { StoredPage, StoredRequest } from '@cluster/accounts'
import { dateOf } from '@cluster/accounts/versions'
import {
  type CidText,
  type GlobalPinInfo,
  nanosOf,
  type PeerId,
  type PinRequest,
  type RequestPage,
  type RequestStatus,
  TrackerStatus,
  withoutSearchMark,
} from '@cluster/interface'

export function publicRequest(request: StoredRequest): PinRequest {
  const { state, replaces, replacedBy, retiredIn, isSizeFinal, isWrapped, isRestored, sharesCharge, ...charged } =
    request
  const { credit, share, ...rest } = charged
  return { ...rest, metadata: withoutSearchMark(rest.metadata), ...(state === 'released' && { isFinal: true }) }
}

export const publicPage = (page: StoredPage): RequestPage => ({ ...page, requests: page.requests.map(publicRequest) })

export const TRACKER_STATUSES: Readonly<Record<RequestStatus, TrackerStatus>> = {
  queued: TrackerStatus.pinQueued,
  pinning: TrackerStatus.pinning,
  pinned: TrackerStatus.pinned,
  failed: TrackerStatus.pinError,
}

/** The name under which the whole cluster appears as one peer. */
export const PEER_NAME = 'cluster'

export function statusOfRequest(self: PeerId, cid: CidText, request: StoredRequest | undefined): GlobalPinInfo {
  const { name = '', origins = [], error = '', size } = request ?? {}
  const metadata = withoutSearchMark(request?.metadata ?? {})
  const created = request && nanosOf(dateOf(request))
  const status = request === undefined ? TrackerStatus.unpinned : TRACKER_STATUSES[request.status]
  const peer = {
    peername: PEER_NAME,
    ipfsPeerId: undefined,
    ipfsPeerAddresses: [],
    attemptCount: 0,
    priorityPin: false,
  }
  const peerMap = new Map([[self, { ...peer, status, error, timestamp: created }]])
  return { cid, name, allocations: [], origins, created, metadata, peerMap, ...(size !== undefined && { size }) }
}
