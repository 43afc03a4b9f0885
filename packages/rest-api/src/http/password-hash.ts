import { createHash, createHmac, randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { TOKEN_PREFIX } from '@cluster/interface'
import { lru } from '@cluster/runtime/lru'
import { issueToken } from './json-web-token.ts'

const PREFIX = 'scrypt1_'
const HASH = new RegExp(`^(${TOKEN_PREFIX})?${PREFIX}[\\w-]{43}$`)
const COST = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 << 20 }
const PENDING_MAX = 16
const WRONG_MAX = 10_000
const FINGERPRINT_KEY = randomBytes(32)

const digest = (text: string) => createHash('sha256').update(text).digest()
export const sameText = (a: string, b: string): boolean => timingSafeEqual(digest(a), digest(b))

/** Identifies credentials within this process, without keeping them. */
export const fingerprintOf = (...parts: readonly string[]): string =>
  createHmac('sha256', FINGERPRINT_KEY).update(JSON.stringify(parts)).digest('base64')

/** Whether a value of `basic_auth_credentials` is the hash of a password. */
export const isPasswordHash = (value: string): boolean => HASH.test(value)

/** The salt is not random, so that peers can compare their users (docs/internals/join-tokens.md#password-hashes). */
const hashToken = (user: string, token: string): Promise<string> =>
  new Promise((resolve, reject) =>
    scrypt(token, `ipfs-cluster user ${user}`, 32, COST, (err, key) =>
      err ? reject(err) : resolve(PREFIX + key.toString('base64url')),
    ),
  )

/**
 * Returns a value that can replace `password` in `basic_auth_credentials`. It is the hash of the user's JWT, which is
 * derived from the password, so it verifies both. A hash, or the empty password that never works, is returned as it is.
 */
export async function hashPassword(user: string, password: string): Promise<string> {
  if (password === '' || isPasswordHash(password)) return password
  // The prefix tells authentication not to take this user's password for an access token.
  return (password.startsWith(TOKEN_PREFIX) ? TOKEN_PREFIX : '') + (await hashToken(user, issueToken(user, password)))
}

/** An attempt to log in as a user who has a hash. `token` is the JWT that was sent, or that of the password. */
export interface HashedLogin {
  readonly user: string
  readonly hash: string
  readonly token: string
}

/**
 * Remembers the JWT behind each hash, so that no attempt needs hashing once its user has logged in. Until then, each
 * wrong login is hashed only once.
 */
export class HashVerifier {
  readonly #tokens = new Map<string, string>()
  readonly #pending = new Map<string, Promise<void>>()
  readonly #wrong = lru<true>(WRONG_MAX)
  #last = Promise.resolve()

  /** Undefined until `learn` has seen the right login. */
  tokenOf(hash: string): string | undefined {
    return this.#tokens.get(hash)
  }

  /**
   * Hashes one login at a time, so that guesses cannot occupy the thread pool, which the disk needs too. Returns
   * undefined if too many are waiting.
   */
  learn({ user, hash, token }: HashedLogin): Promise<void> | undefined {
    const key = fingerprintOf(user, hash, token)
    if (this.#wrong.get(key)) return Promise.resolve()
    if (this.#pending.has(key) || this.#pending.size >= PENDING_MAX) return this.#pending.get(key)
    const learning = this.#last
      .then(async () => {
        const actual = await hashToken(user, token)
        if (sameText(actual, hash.slice(-actual.length))) this.#tokens.set(hash, token)
        else this.#wrong.set(key, true)
      })
      .finally(() => this.#pending.delete(key))
    this.#pending.set(key, learning)
    // The caller gets the error; the next login only waits.
    this.#last = learning.catch(() => undefined)
    return learning
  }
}
