import { createHmac } from 'node:crypto'
import { lru } from '@cluster/runtime/lru'
import { type Algorithm, createDecoder, createVerifier } from 'fast-jwt'

/** The accepted algorithms. New tokens use HS256 (docs/internals/go/rest.md#authentication). */
const ALGORITHMS: Algorithm[] = ['HS256', 'HS384', 'HS512']

const decode = createDecoder()
/** By password. To create one for each request would make it a fifth more expensive. */
const verifiers = lru<(token: string) => Readonly<Record<string, unknown>>>(1_000)

const encodePart = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')

/**
 * Issues a token that never expires. Its bytes must never change, because password hashes derive from them. The
 * library's signer is slower, and keeps every password that it is given.
 */
export const issueToken = (user: string, password: string): string => {
  const signed = `${encodePart({ alg: 'HS256', typ: 'JWT' })}.${encodePart({ iss: user })}`
  return `${signed}.${createHmac('sha256', password).update(signed).digest('base64url')}`
}

/** The user that a token names. The token is not verified. */
export function issuerOf(token: string): string | undefined {
  try {
    const { iss } = decode(token)
    return typeof iss === 'string' ? iss : undefined
  } catch {
    // A malformed token names nobody.
    return undefined
  }
}

/**
 * Returns undefined unless the token is current and signed with the password. No token is valid for an empty one. It
 * begins by the system time `nowMs`, and ends by the peer's access time.
 */
export function verifyToken(
  token: string,
  password: string,
  nowMs: number,
  accessMs = nowMs,
): { readonly expires: boolean } | undefined {
  try {
    const verify =
      verifiers.get(password) ??
      createVerifier({ key: password, algorithms: ALGORITHMS, ignoreExpiration: true, ignoreNotBefore: true })
    verifiers.set(password, verify)
    // The library takes no clock, and unlike Go it accepts a token that was issued in the future.
    const { exp = Infinity, nbf = 0, iat = 0 } = verify(token)
    if (typeof exp !== 'number' || typeof nbf !== 'number' || typeof iat !== 'number') return undefined
    return Math.max(nbf, iat) * 1_000 <= nowMs && accessMs < exp * 1_000 ? { expires: exp !== Infinity } : undefined
  } catch {
    // As in Go, the client is not told why its token is invalid.
    return undefined
  }
}
