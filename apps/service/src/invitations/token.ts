import { createHash, randomBytes } from 'node:crypto'
import { ClusterError, type MultiaddrText, type PeerId } from '@cluster/interface'
import * as z from 'zod'

export const TOKEN_PREFIX = 'join1_'
export const ADDRESSES_MAX = 8
const SECRET_BYTES = 32
const CHECKSUM_BYTES = 4

/** The public part of a join token. */
export interface TokenClaims {
  /** The inviting peer. */
  readonly peer: PeerId
  /** Undefined if Go peers bootstrapped the cluster. */
  readonly cluster: string | undefined
  /** In milliseconds since the Unix epoch. */
  readonly expiresAt: number
  /** TCP addresses of the inviting peer, without its ID. */
  readonly addresses: readonly MultiaddrText[]
}

export const isTcpAddress = (text: string): boolean => /^\/(ip[46]|dns[46]?)\/[\w.:-]{1,253}\/tcp\/\d{1,5}$/.test(text)

const word = z.string().regex(/^[\w-]*$/)
const claimList = z.tuple([
  word,
  word,
  z.int().min(0).max(8.64e15),
  z.array(z.string().refine(isTcpAddress)).min(1).max(ADDRESSES_MAX),
])

const sha256 = (data: Uint8Array | string): Buffer => createHash('sha256').update(data).digest()

/** The checksum only detects damage. What makes a token unforgeable is that its hash must be the stored one. */
const seal = (body: Uint8Array): string =>
  TOKEN_PREFIX + Buffer.concat([body, sha256(body).subarray(0, CHECKSUM_BYTES)]).toString('base64url')

/** Creates a token: random bytes, the claims as JSON, and a checksum. */
export function createToken({ peer, cluster = '', expiresAt, addresses }: TokenClaims): string {
  const claims = JSON.stringify([peer, cluster, expiresAt, addresses])
  return seal(Buffer.concat([randomBytes(SECRET_BYTES), Buffer.from(claims)]))
}

/** The distinct tokens in a text, such as the output of `peers invite`. They may be invalid. */
export const tokensIn = (text: string): readonly string[] => [
  ...new Set(text.match(new RegExp(`${TOKEN_PREFIX}[\\w-]*`, 'g'))),
]

/** Throws TOKEN_REFUSED, whose message never contains the token. */
export function parseToken(token: string): TokenClaims {
  const malformed = (why: string) => new ClusterError('TOKEN_REFUSED', { reason: 'malformed', why })
  if (!token.startsWith(TOKEN_PREFIX)) throw malformed(`it does not start with ${TOKEN_PREFIX}`)
  const body = Buffer.from(token.slice(TOKEN_PREFIX.length), 'base64url').subarray(0, -CHECKSUM_BYTES)
  if (seal(body) !== token) throw malformed('it was altered or copied incompletely: its checksum is wrong')
  try {
    const [peer, cluster, expiresAt, addresses] = claimList.parse(JSON.parse(body.toString('utf8', SECRET_BYTES)))
    return { peer, cluster: cluster || undefined, expiresAt, addresses }
  } catch {
    throw malformed('it was altered: its content is invalid')
  }
}

/** What the inviting peer stores. The hash covers the claims too, so that they cannot be changed. */
export const hashOf = (token: string): string => sha256(token).toString('hex')

/** The ID of an invitation is the start of its token's hash. */
export const idOf = (hash: string): string => hash.slice(0, 16)

export const expired = (expiresAt: number): ClusterError<'TOKEN_REFUSED'> =>
  new ClusterError('TOKEN_REFUSED', { reason: 'expired', why: `it expired at ${new Date(expiresAt).toISOString()}` })
