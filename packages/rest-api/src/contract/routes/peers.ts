/** Members and invitations, and the settings and log of a peer. */

import {
  type ConfigChange,
  type ConfigReload,
  type ConfigValue,
  type Invitation,
  type InvitationList,
  type IpfsId,
  type NamedPeer,
  type NewInvitation,
  type PeerInfo,
  parseDuration,
} from '@cluster/interface'
import { anyJson } from '../codec.ts'
import { option } from '../parameters.ts'
import { one, route, stream } from '../route.ts'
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

const configValue = s.object<ConfigValue>({
  key: s.doc(s.string, 'dotted path in service.json'),
  value: s.doc(s.string, 'the value, JSON-encoded because it may have any type'),
  origin: s.doc(s.string, 'source of the value: a file, an environment variable, a flag or `default`'),
})
const configValues = s.named('ConfigValues', () => s.list(configValue))
const configChanges = s.list(s.object<ConfigChange>({ key: s.string, what: s.string }))
const configReload = s.named('ConfigReload', () =>
  s.object<ConfigReload>({ changed: configChanges, restart: configChanges, warnings: s.optional(s.list(s.string)) }),
)

const invitationFields: s.Fields<Invitation> = {
  id: s.string,
  peer: s.doc(s.peerId, 'the peer that created the invitation'),
  state: s.withDefault(s.oneOf(['open', 'used', 'revoked', 'expired']), 'open'),
  expiresAt: s.withDefault(s.timeMs, Number.NaN),
  uses: s.doc(s.count, 'number of peers that can use the token'),
  usedBy: s.strings(s.peerId),
}
const invitation = s.named('Invitation', () => s.object<Invitation>(invitationFields))
const newInvitation = s.named('NewInvitation', () =>
  s.object<NewInvitation>({
    ...invitationFields,
    addresses: s.strings(s.doc(s.plainString, 'multiaddress')),
    token: s.doc(s.plainString, 'the argument of `ipfs-cluster-service init --join`'),
  }),
)
const invitationList = s.named('InvitationList', () =>
  s.object<InvitationList>({
    invitations: s.list(invitation),
    unreachable: s.doc(s.strings(s.peerId), 'members whose invitations are missing'),
  }),
)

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

export const PEER_ROUTES = {
  id: route('GET /id', 'any', 'Get the identity and addresses of this peer.', one(peerInfo)),
  version: route('GET /version', 'any', 'Get the version of this peer.', one(version)),
  peers: route(
    'GET /peers',
    'any',
    'List all peers. Unreachable peers are listed with an error. An account sees only the peer of `GET /id`.',
    stream(peerInfo),
  ),
  peerAdd: route('POST /peers', 'admin', 'Add a peer to the cluster.', one(peerInfo), { body: 'json' }),
  peerNames: route(
    'GET /peers/names',
    'admin',
    'List the peers that a name or an ID prefix can refer to. Calls no other peer.',
    one(peerNames),
    { isStrict: true },
  ),
  logLevels: route('GET /log/levels', 'admin', 'Get the log levels of this peer.', one(logLevels)),
  setLogLevels: route(
    'POST /log/levels',
    'admin',
    'Change the log levels of this peer until it restarts.',
    one(logLevels),
    { query: [LEVELS] },
  ),
  peerLog: route(
    'GET /peers/:peer/log',
    'admin',
    'Get the most recent log lines of a peer. Empty unless that peer has `api.restapi.show_log` enabled.',
    one(logLines),
  ),
  peerConfig: route(
    'GET /peers/:peer/config',
    'admin',
    'Get the effective configuration of a peer, with the source of each value. Secrets are redacted.',
    one(configValues),
  ),
  reloadConfig: route(
    'POST /config/reload',
    'admin',
    'Reload service.json on this peer. Reports which settings changed, and which need a restart.',
    one(configReload),
  ),
  openapi: route('GET /openapi.json', 'any', 'Get the OpenAPI document.', one(openApi)),
  invite: route(
    'POST /invitations',
    'admin',
    "Create a token with which new peers fetch the cluster secret. Needs a password or, without users, a client on the peer's machine.",
    one(newInvitation),
    { query: [TTL, USES, INVITE_ADDRESSES] },
  ),
  invitations: route(
    'GET /invitations',
    'admin',
    'List the invitations of all members, without their tokens.',
    one(invitationList),
    { isStrict: true },
  ),
  revokeInvitation: route(
    'DELETE /invitations/:id',
    'admin',
    'Revoke an invitation of any member. Fails unless that member has stored the revocation.',
    one(invitation),
  ),
} as const
