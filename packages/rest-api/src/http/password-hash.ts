import { scrypt } from 'node:crypto'
import { TOKEN_PREFIX } from '@cluster/interface'
import { issueToken } from './json-web-token.ts'

const PREFIX = 'scrypt1_'
const HASH = new RegExp(`^(${TOKEN_PREFIX})?${PREFIX}[\\w-]{43}$`)
const COST = { N: 2 ** 15, r: 8, p: 1, maxmem: 64 << 20 }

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
