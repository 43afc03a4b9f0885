/** Who the members are, and which of them are live, drained or in maintenance. */

export { AdminStates, adminRecord, NEVER_EXPIRES, WHOLE_CLUSTER } from './admin-states.ts'
export { Connectivity, RELAY_MS } from './connectivity.ts'
export type { HostInfo } from './deps.ts'
export { decodePing, encodePing, hasEmbeddedNode, OwnIdentity } from './identity.ts'
export { InvitationService } from './invitations.ts'
export type { LinksReport } from './links-report.ts'
export { livePeers, participantsOf, pingLifetimeMs } from './liveness.ts'
export type { PeerNames } from './peer-names.ts'
export { peerStateOf } from './peer-state.ts'
export { assertMember, RPC_PROTOCOL } from './peers.ts'
export { PeerService } from './service.ts'
export { sourcesOf } from './sources.ts'
