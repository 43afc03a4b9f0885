import { createHmac, timingSafeEqual } from 'node:crypto'

/** The accepted algorithms. New tokens use HS256 (docs/internals/go/rest.md#authentication). */
const HASH_BY_ALGORITHM: ReadonlyMap<unknown, string> = new Map([
  ['HS256', 'sha256'],
  ['HS384', 'sha384'],
  ['HS512', 'sha512'],
])

const encodePart = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url')

const decodePart = (text: string): Readonly<Record<string, unknown>> | undefined => {
  try {
    const value: unknown = JSON.parse(Buffer.from(text, 'base64url').toString())
    return typeof value === 'object' && value !== null ? { ...value } : undefined
  } catch {
    return undefined
  }
}

/** Issues a token for the user. It is deterministic and never expires. */
export const issueToken = (user: string, password: string): string => {
  const signed = `${encodePart({ alg: 'HS256', typ: 'JWT' })}.${encodePart({ iss: user })}`
  return `${signed}.${createHmac('sha256', password).update(signed).digest('base64url')}`
}

/** The user that a token names. The token is not verified. */
export const issuerOf = (token: string): string | undefined => {
  const user = decodePart(token.split('.')[1] ?? '')?.iss
  return typeof user === 'string' ? user : undefined
}

/** Checks the time claims: `exp` must be in the future, `nbf` and `iat` in the past. Non-numeric values are invalid. */
const isCurrent = (claims: Readonly<Record<string, unknown>>, nowSeconds: number): boolean => {
  const holds = (name: string, check: (value: number) => boolean) => {
    const value = claims[name]
    return value === undefined || (typeof value === 'number' && check(value))
  }
  return (
    holds('exp', (exp) => nowSeconds < exp) &&
    holds('nbf', (nbf) => nowSeconds >= nbf) &&
    holds('iat', (iat) => nowSeconds >= iat)
  )
}

interface VerifiedToken {
  readonly user: string
  /** False if the token is permanent. */
  readonly expires: boolean
}

/**
 * Returns the claims of a token, or undefined if the token is invalid. The signing key is the user's password, which must
 * not be empty.
 */
export const verifyToken = (
  token: string,
  passwordOf: (user: string) => string | undefined,
  nowSeconds: number,
): VerifiedToken | undefined => {
  const [header = '', payload = '', signature = '', ...rest] = token.split('.')
  if (rest.length > 0) return undefined
  const hash = HASH_BY_ALGORITHM.get(decodePart(header)?.alg)
  const claims = decodePart(payload)
  const user = claims?.iss
  if (hash === undefined || claims === undefined || typeof user !== 'string') return undefined
  const password = passwordOf(user)
  if (!password) return undefined
  const expected = createHmac(hash, password).update(`${header}.${payload}`).digest()
  const given = Buffer.from(signature, 'base64url')
  if (given.length !== expected.length || !timingSafeEqual(given, expected)) return undefined
  if (!isCurrent(claims, nowSeconds)) return undefined
  return { user, expires: claims.exp !== undefined }
}
