/** Some file systems ignore the case of names. */
const SECRET = /^\.(git|env|envrc|env\..*)$/i

/**
 * A `secret` holds credentials or history, and is never published. A `hidden` entry is published only on request.
 * `path` is below the root, and ends with a slash for a directory.
 */
export function privacyOf(path: string): 'secret' | 'hidden' | undefined {
  const name = path.replace(/\/$/, '').split('/').at(-1) ?? ''
  if (SECRET.test(name)) return 'secret'
  // Browsers and other clients ask for this directory by name (RFC 8615).
  return name.startsWith('.') && path !== '.well-known/' ? 'hidden' : undefined
}
