/** Members and invitations, and the settings and log of a peer. */

import { parseDuration } from '../../duration.ts'
import type { IpfsId, PeerInfo } from '../../peer.ts'
import type { NamedPeer } from '../../peer-names.ts'
import type { PeerId } from '../../pin.ts'
import type { AbortOptions, ChangeOptions } from '../../runtime.ts'
import { anyJson } from '../codec.ts'
import { one, operation, route, signature, stream } from '../operation.ts'
import { argument, option } from '../parameters.ts'
import * as s from '../schema.ts'

/** A list that is written as `null` if it is empty because its owner is unreachable, as in Go. */
const goList = <Owner>(
  item: s.Schema<string>,
  isUnreachable: (owner: Owner) => boolean,
): s.Field<readonly string[], Owner> => {
  const list = s.mayBeNull(s.strings(item))
  return {
    ...list,
    encode: (items, owner) => (items.length === 0 && isUnreachable(owner) ? 'null' : list.encode(items)),
  }
}
const hasError = ({ error }: PeerInfo): boolean => error !== ''

const ipfsId = s.object<IpfsId>({
  id: s.omitEmpty(s.orUndefined(s.nonEmpty(s.peerId))),
  addresses: goList(s.multiaddr, ({ id }: IpfsId) => id === undefined),
  error: s.string,
})

const peerInfo = s.named('ID', () =>
  s.object<PeerInfo>({
    id: s.peerId,
    addresses: goList(s.multiaddr, hasError),
    clusterPeers: goList(s.peerId, hasError),
    clusterPeersAddresses: goList(s.multiaddr, hasError),
    version: s.string,
    commit: s.string,
    rpcProtocolVersion: s.string,
    error: s.string,
    ipfs: s.orEmpty(ipfsId),
    peername: s.string,
  }),
)

const namedPeer = s.object<NamedPeer>({
  id: s.peerId,
  peername: s.nullable(s.plainString, 'null if the contacted peer has never received a ping from this one'),
  isRemoved: s.doc(s.boolean, 'removed from the cluster within the last 24 hours'),
})
const peerNames = s.named('PeerNames', () => s.list(namedPeer))

const version = s.named('Version', () => s.wrapped('version', s.string))
const logLines = s.named('LogLines', () => s.strings())
const logLevels = s.named('LogLevels', () => s.wrapped('levels', s.string))
const openApi = s.handWritten(
  'OpenApi',
  s.doc(s.object({ openapi: s.string }), { additionalProperties: {} }),
  anyJson(''),
)

const configValue = s.struct({
  key: s.doc(s.string, 'dotted path in service.json'),
  value: s.doc(s.string, 'the value, JSON-encoded because it may have any type'),
  origin: s.doc(s.string, 'source of the value: a file, an environment variable, a flag or `default`'),
})
/** A setting of a peer, with the value that is in effect. */
export interface ConfigValue extends s.Infer<typeof configValue> {}
const configValues = s.named('ConfigValues', () => s.list(configValue))
const configChange = s.struct({ key: s.string, what: s.doc(s.string, 'describes the change, without secret values') })
export interface ConfigChange extends s.Infer<typeof configChange> {}
const configChanges = s.list(configChange)
const configReload = s.named('ConfigReload', () =>
  s.struct({
    changed: s.doc(configChanges, 'the changes that are in effect now'),
    restart: s.doc(configChanges, 'the changes that need a restart'),
    warnings: s.optional(s.list(s.string), 'problems of the configuration, each with its fix'),
  }),
)
/** The result of reloading service.json while the peer is running. */
export interface ConfigReload extends s.Infer<typeof configReload> {}

const invitationFields = {
  id: s.string,
  peer: s.doc(s.peerId, 'the peer that created the invitation'),
  state: s.withDefault(s.oneOf(['open', 'used', 'revoked', 'expired']), 'open'),
  expiresAt: s.withDefault(s.timeMs, Number.NaN),
  uses: s.doc(s.count, 'number of peers that can use the token'),
  usedBy: s.strings(s.peerId),
}
const invitation = s.named('Invitation', () => s.struct(invitationFields))
/** Lets new peers fetch the cluster secret with a join token (docs/internals/join-tokens.md). */
export interface Invitation extends s.Infer<typeof invitation> {}
const newInvitation = s.named('NewInvitation', () =>
  s.struct({
    ...invitationFields,
    addresses: s.strings(s.doc(s.plainString, 'multiaddress')),
    token: s.doc(s.plainString, 'the argument of `ipfs-cluster-service init --join`'),
  }),
)
export interface NewInvitation extends s.Infer<typeof newInvitation> {}
const invitationList = s.named('InvitationList', () =>
  s.struct({
    invitations: s.list(invitation),
    unreachable: s.doc(s.strings(s.peerId), 'members whose invitations are missing'),
  }),
)
export interface InvitationList extends s.Infer<typeof invitationList> {}

const LEVELS = option.string('set', 'levels', 'levels to change, in the syntax of `--loglevel`: info,pintracker:debug')
const TTL = option.custom(
  option.string('ttl', 'ttlMs', 'time until the token expires, such as 2h; the default is 15m, and the maximum 168h'),
  { expected: 'a duration, such as 15m or 2h', parse: parseDuration, format: (ms) => `${ms}ms` },
)
const USES = option.custom(
  option.integer('uses', 'uses', 'number of peers that can join with the token; the default is 1'),
  { expected: 'a number', parse: (text) => (/^\d+$/.test(text) ? Number(text) : undefined) },
)
const INVITE_ADDRESSES = option.list(
  'addresses',
  'addresses',
  'multiaddresses at which the new peer reaches this one; by default, those that this peer announces',
)

export const PEER_OPERATIONS = {
  id: operation('GET /id', 'any', 'Get the identity and addresses of this peer.', one(peerInfo)),
  version: operation('GET /version', 'any', 'Get the version of this peer.', one(version), { isSync: true }),
  peers: operation(
    'GET /peers',
    'any',
    'List all peers. Unreachable peers are listed with an error. An account sees only the peer of `GET /id`.',
    stream(peerInfo),
    { signature: signature<(options?: AbortOptions) => AsyncIterable<PeerInfo>>() },
  ),
  peerAdd: operation('POST /peers', 'admin', 'Add a peer to the cluster.', one(peerInfo), {
    body: 'json',
    signature: signature<(peer: PeerId, options?: ChangeOptions) => Promise<PeerInfo>>(),
  }),
  /** Without a handler, the APIs take only IDs. */
  peerNames: operation(
    'GET /peers/names',
    'admin',
    'List the peers that a name or an ID prefix can refer to. Calls no other peer.',
    one(peerNames),
    { isStrict: true, isSync: true },
  ),
  logLevels: route('GET /log/levels', 'admin', 'Get the log levels of this peer.', one(logLevels)),
  setLogLevels: route(
    'POST /log/levels',
    'admin',
    'Change the log levels of this peer until it restarts.',
    one(logLevels),
    { query: [argument(LEVELS)] },
  ),
  peerLog: operation(
    'GET /peers/:peer/log',
    'admin',
    'Get the most recent log lines of a peer. Empty unless that peer has `api.restapi.show_log` enabled.',
    one(logLines),
    { peerCall: { name: 'Cluster.Log', output: logLines } },
  ),
  /** Throws RPC_NOT_AUTHORIZED for a Go peer. */
  peerConfig: operation(
    'GET /peers/:peer/config',
    'admin',
    'Get the effective configuration of a peer, with the source of each value. Secrets are redacted.',
    one(configValues),
    { peerCall: { name: 'Cluster.Config', output: configValues } },
  ),
  /** Throws CONFIG_INVALID. */
  reloadConfig: operation(
    'POST /config/reload',
    'admin',
    'Reload service.json on this peer. Reports which settings changed, and which need a restart.',
    one(configReload),
  ),
  openapi: route('GET /openapi.json', 'any', 'Get the OpenAPI document.', one(openApi)),
  /** Whoever has the token can obtain the cluster secret. */
  invite: operation(
    'POST /invitations',
    'admin',
    "Create a token with which new peers fetch the cluster secret. Needs a password or, without users, a client on the peer's machine.",
    one(newInvitation),
    { query: [TTL, USES, INVITE_ADDRESSES] },
  ),
  invitations: operation(
    'GET /invitations',
    'admin',
    'List the invitations of all members, without their tokens.',
    one(invitationList),
    { isStrict: true, peerCall: { name: 'Cluster.Invitations', output: s.list(invitation) } },
  ),
  /** Throws INVITATION_NOT_FOUND, REVOCATION_UNCONFIRMED. */
  revokeInvitation: operation(
    'DELETE /invitations/:id',
    'admin',
    'Revoke an invitation of any member. Fails unless that member has stored the revocation.',
    one(invitation),
    { peerCall: { name: 'Cluster.RevokeInvitation', input: s.string, output: s.nullable(invitation) } },
  ),
} as const
