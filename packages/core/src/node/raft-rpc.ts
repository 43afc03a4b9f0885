import { decodeLogStatus, encodeLogStatus, type LogStatusHandler, type RequestLogStatus } from '@cluster/consensus-raft'
import type { Handlers, RpcClient } from '@cluster/rpc'
import type { PeerMethods } from '../common/rpc/methods.ts'
import type { LocalPeer } from '../common/rpc/remote-peers.ts'
import { peerHandlers } from '../common/rpc/rpc-handlers.ts'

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
