import type { SecureContext } from 'node:tls'

/** TLS is loaded lazily, because loading it takes longer than a plain HTTP request. */
export const loadTls = () => process.getBuiltinModule('node:tls')

/** Node's authorities, which include NODE_EXTRA_CA_CERTS, and the system's. */
export const trustedAuthorities = (): string[] => [
  ...new Set([...loadTls().getCACertificates('default'), ...loadTls().getCACertificates('system')]),
]

/** By Node's list of authorities, which `tls.setDefaultCACertificates` replaces. */
const contexts = new WeakMap<readonly string[], SecureContext>()

/** Shared by all connections, because parsing the authorities takes longer than a handshake. */
export function trustingContext(): SecureContext {
  const known = loadTls().getCACertificates('default')
  return contexts.getOrInsertComputed(known, () => loadTls().createSecureContext({ ca: trustedAuthorities() }))
}

let isTrusting = false

/**
 * Makes every later TLS connection of the process trust the system's certificate authorities too. Call it before using a
 * library that opens its own connections. `HttpClient` does not need it.
 */
export function trustSystemAuthorities(): void {
  if (!isTrusting) loadTls().setDefaultCACertificates(trustedAuthorities())
  isTrusting = true
}
