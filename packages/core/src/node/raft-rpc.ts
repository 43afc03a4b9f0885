import { decodeLogStatus, encodeLogStatus, type LogStatusHandler, type RequestLogStatus } from '@cluster/consensus-raft'
import type { Handlers, RpcClient } from '@cluster/rpc'
import type { PeerMethods } from '../common/rpc/methods.ts'
import { peerHandlers } from '../common/rpc/rpc-handlers.ts'
import { completeLocalPeer, type SuppliedLocalPeer } from '../common/rpc/supplied.ts'

/** Creates the RPC handlers for a peer from `composePeer`. `local` may throw while the peer is starting. */
export const rpcHandlers = (
  local: () => SuppliedLocalPeer,
  handleLogStatus?: LogStatusHandler,
): Required<Handlers<PeerMethods>> =>
  peerHandlers(() => completeLocalPeer(local()), {
    handshake: handleLogStatus && ((from, theirs) => encodeLogStatus(handleLogStatus(from, decodeLogStatus(theirs)))),
  })

export const requestLogStatus =
  (client: RpcClient<PeerMethods>): RequestLogStatus =>
  async (peer, own, options) =>
    decodeLogStatus(await client.call(peer, 'Consensus.Standing', encodeLogStatus(own), options))
