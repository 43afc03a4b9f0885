import { badRequest, ClusterError, isInvitationId } from '@cluster/interface'
import { whyStranger } from '../http/anonymous.ts'
import type { Credentials } from '../http/authentication.ts'
import { isCrossSite } from '../http/csrf.ts'
import type { RestRequest } from '../http/rest-request.ts'
import type { Adapters } from './adapter-types.ts'

/** A token yields the cluster secret, so access to the API is not enough (docs/reference/security.md#who-can-create-a-join-token). */
async function refusalOf({ raw, user, token }: RestRequest, credentials: Credentials): Promise<string | undefined> {
  if (isCrossSite(raw)) return 'another website cannot create a join token, whatever the CORS settings allow'
  if (token !== undefined)
    return 'an access token cannot create a join token, since the cluster secret would outlive it: use the password'
  if (user !== undefined)
    return credentials.isPermanent(raw) ? undefined : 'a session cannot create a join token: use the password'
  const cause = await whyStranger(raw)
  return (
    cause &&
    `cluster.allow_anonymous does not cover join tokens, and this request ${cause}: run the command as the peer's user on its machine, or set basic_auth_credentials`
  )
}

export function invitationAdapters(derived: Pick<Adapters, 'invite' | 'revokeInvitation'>, credentials: Credentials) {
  return {
    invite: async (request) => {
      const why = await refusalOf(request, credentials)
      if (why !== undefined) throw new ClusterError('ACCESS_DENIED', { why })
      request.setHeader('cache-control', 'no-store')
      return derived.invite(request)
    },
    revokeInvitation: (request) => {
      const { id = '' } = request.params
      // The value is not quoted, since it may be a token.
      if (!isInvitationId(id)) throw badRequest('an invitation ID has 16 hexadecimal digits')
      return derived.revokeInvitation(request)
    },
  } satisfies Partial<Adapters>
}
