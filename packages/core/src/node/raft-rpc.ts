import { decodeLogStatus, encodeLogStatus, type LogStatusHandler, type RequestLogStatus } from '@cluster/consensus-raft'
import type { LocalPeer, PeerMethods } from '@cluster/peer-kit/rpc'
import { peerHandlers } from '@cluster/peer-kit/rpc'
import type { Handlers, RpcClient } from '@cluster/rpc'

/** Creates the RPC handlers of a peer. `local` may throw while the peer is starting. */
export const rpcHandlers = (
  local: () => LocalPeer,
  handleLogStatus?: LogStatusHandler,
): Required<Handlers<PeerMethods>> =>
  peerHandlers(local, {
    handshake: handleLogStatus && ((from, theirs) => encodeLogStatus(handleLogStatus(from, decodeLogStatus(theirs)))),
  })

export const requestLogStatus =
  (client: RpcClient<PeerMethods>): RequestLogStatus =>
  async (peer, own, options) =>
    decodeLogStatus(await client.call(peer, 'Consensus.Standing', encodeLogStatus(own), options))
