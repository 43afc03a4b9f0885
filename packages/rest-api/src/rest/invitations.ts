import { type ClusterApi, ClusterError, type InviteOptions, isInvitationId, parseGoDuration } from '@cluster/interface'
import { INVITE_ADDRESSES, TTL, USES } from '../contract/parameters.ts'
import type { Credentials } from '../http/authentication.ts'
import { isCrossSite, isFromThisMachine } from '../http/csrf.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Handlers } from './handler-types.ts'

const badRequest = (why: string): ClusterError => new ClusterError('BAD_REQUEST', { why })

function optionsOf({ query }: RestRequest): InviteOptions {
  const [ttl, uses, addresses] = [TTL, USES, INVITE_ADDRESSES].map(({ name }) => query.get(name) || undefined)
  const ttlMs = ttl === undefined ? undefined : parseGoDuration(ttl)
  if (ttl !== undefined && ttlMs === undefined)
    throw badRequest(`parameter ${TTL.name} invalid: ${JSON.stringify(ttl)} is not a duration, such as 15m or 2h`)
  if (uses !== undefined && !/^\d+$/.test(uses))
    throw badRequest(`parameter ${USES.name} invalid: ${JSON.stringify(uses)} is not a number`)
  return { ttlMs, uses: uses === undefined ? undefined : Number(uses), addresses: addresses?.split(',') }
}

/** A token yields the cluster secret, so access to the API is not enough (docs/security.md#who-can-create-a-token). */
function refusalOf({ raw, user, token }: RestRequest, credentials: Credentials): string | undefined {
  if (isCrossSite(raw)) return 'another website cannot create a join token, whatever the CORS settings allow'
  if (token !== undefined)
    return 'an access token cannot create a join token, since the cluster secret would outlive it: use the password'
  if (user !== undefined)
    return credentials.isPermanent(raw) ? undefined : 'a session cannot create a join token: use the password'
  if (isFromThisMachine(raw)) return undefined
  return "this API has no users, so it creates join tokens only for clients on the peer's own machine: run the command there, or set basic_auth_credentials"
}

export function invitationHandlers(
  api: ClusterApi,
  credentials: Credentials,
): Pick<Handlers, 'invite' | 'invitations' | 'revokeInvitation'> {
  const unsupported = (): never => {
    throw badRequest('this peer does not support invitations')
  }
  return {
    invite: (request) => {
      const why = refusalOf(request, credentials)
      if (why !== undefined) throw new ClusterError('ACCESS_DENIED', { why })
      request.setHeader('cache-control', 'no-store')
      return api.invite?.({ ...optionsOf(request), ...request.write }) ?? unsupported()
    },
    invitations: ({ signal }) => api.invitations?.({ signal }) ?? unsupported(),
    revokeInvitation: (request) => {
      const { id = '' } = request.params
      // The value is not quoted, since it may be a token.
      if (!isInvitationId(id)) throw badRequest('an invitation ID has 16 hexadecimal digits')
      return api.revokeInvitation?.(id, request.write) ?? unsupported()
    },
  }
}
