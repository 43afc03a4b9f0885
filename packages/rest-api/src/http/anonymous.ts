/** Whom an API serves without credentials (docs/reference/security.md#requests-without-credentials). */

import type { IncomingMessage } from 'node:http'
import { ClusterError } from '@cluster/interface'
import { foreignPageOf, isDomainName } from './csrf.ts'
import { type Owner, ownerOf } from './socket-owner.ts'

type Eventual<T> = T | Promise<T>

/** Most requests need no waiting, and a promise would cost each of them a turn. */
export const andThen = <T, U>(value: Eventual<T>, next: (value: T) => Eventual<U>): Eventual<U> =>
  value instanceof Promise ? value.then(next) : next(value)

export interface AnonymousPolicy {
  /** Serves other machines and other users too, as Go does. Other websites must still be listed. */
  readonly allowAnonymous?: boolean | undefined
  /** Whether the operator trusts the pages of this origin. `*` does not count. */
  readonly listsOrigin: (origin: string) => Eventual<boolean>
  /** Completes "not allowed unless". */
  readonly howToList: string
}

const PROXY_HEADERS = ['forwarded', 'x-forwarded-for', 'x-forwarded-host', 'x-forwarded-proto', 'x-real-ip', 'via']

const SECRET_IS_KNOWN = 'has only the cluster secret, which a removed peer knows too'

const isLoopback = (address: string): boolean => /^(::ffff:)?127\.|^::1$/.test(address)

/** Only the owner of a socket file can connect to it (listeners.ts), so it needs no check here. */
function whyNotLocal({ headers, socket }: IncomingMessage): Eventual<string | undefined> {
  const { remoteAddress } = socket
  // A connection that the client has reset has no remote address, like a Unix socket, but its request can still be read.
  if (socket.destroyed || (remoteAddress === undefined && socket.localAddress !== undefined))
    return 'comes from a closed connection'
  // Only a connection over libp2p has this (libp2p/stream-socket.ts).
  const { admitBySecret } = socket as typeof socket & { readonly admitBySecret?: () => Promise<boolean> }
  if (admitBySecret !== undefined)
    return admitBySecret().then((isAdmitted) => (isAdmitted ? undefined : SECRET_IS_KNOWN))
  if (remoteAddress !== undefined && !isLoopback(remoteAddress)) return `comes from ${remoteAddress}`
  const header = PROXY_HEADERS.find((name) => name in headers)
  if (header !== undefined) return `has the header ${header} of a reverse proxy`
  return isDomainName(headers.host ?? '') ? `is for the domain ${headers.host}, not for localhost` : undefined
}

function whyNotOwn(owner: Owner): string | undefined {
  if (owner === 'gone') return 'comes from no process of this machine'
  if (owner === 'unmapped') return "has the overflow uid, which the peer's user namespace shows for any user outside it"
  return owner === 'unknown' || owner === 0 || owner === process.geteuid?.() ? undefined : `comes from uid ${owner}`
}

/** Says where a request comes from, unless that is the peer's own user or root on this machine. */
export const whyStranger = (req: IncomingMessage): Eventual<string | undefined> =>
  andThen(whyNotLocal(req), (why) => why ?? andThen(ownerOf(req.socket), whyNotOwn))

/** Returns the error for a request that needs credentials, although the API does not require them from everyone. */
export function anonymousError(
  req: IncomingMessage,
  { allowAnonymous, listsOrigin, howToList }: AnonymousPolicy,
): Eventual<ClusterError | undefined> {
  return andThen(allowAnonymous ? undefined : whyStranger(req), (cause) => {
    if (cause !== undefined) {
      const fix =
        'add a user to api.restapi.basic_auth_credentials and send its credentials, or set cluster.allow_anonymous to serve everyone'
      const why = `without credentials, this API serves only the peer's own user and root on its machine, but this request ${cause}: ${fix}`
      return new ClusterError('ACCESS_DENIED', { why })
    }
    const page = foreignPageOf(req)
    if (page === undefined) return undefined
    return andThen(page.origin !== undefined && listsOrigin(page.origin), (isListed) =>
      isListed
        ? undefined
        : new ClusterError('FOREIGN_PAGE', { origin: page.origin ?? 'another site', allow: howToList }),
    )
  })
}
