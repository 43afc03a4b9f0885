import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { SecureContext } from 'node:tls'

/** Where Linux distributions keep their bundle. The first file that exists counts. */
const SYSTEM_FILES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/tls/cacert.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
]
const SYSTEM_DIRECTORIES = ['/etc/ssl/certs', '/etc/pki/tls/certs']
const FILE_BYTES_MAX = 16 << 20
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/** TLS is loaded lazily, because loading it takes longer than a plain HTTP request. */
export const loadTls = () => process.getBuiltinModule('node:tls')

/** Like Go, ignore what cannot be read: a directory of certificates also holds keys and dangling links. */
function attempt<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}

/**
 * The system's certificates, from where Go reads them. On Linux, Node's own list of them is slower to load, and knows
 * only OpenSSL's paths.
 */
function systemCertificates(): string[] {
  const { SSL_CERT_FILE, SSL_CERT_DIR } = process.env
  const isLinux = process.platform === 'linux'
  const bundle = SSL_CERT_FILE || (isLinux && SYSTEM_FILES.find((file) => attempt(() => statSync(file))))
  const directories = SSL_CERT_DIR ? SSL_CERT_DIR.split(':') : isLinux ? SYSTEM_DIRECTORIES : []
  const files = directories.flatMap((path) => attempt(() => readdirSync(path).map((name) => join(path, name))) ?? [])
  const read = (file: string) => {
    const stats = statSync(file)
    return stats.isFile() && stats.size <= FILE_BYTES_MAX ? readFileSync(file, 'latin1').match(CERTIFICATE) : null
  }
  const found = [...(bundle ? [bundle] : []), ...files].flatMap((file) => attempt(() => read(file)) ?? [])
  return isLinux ? found : [...found, ...loadTls().getCACertificates('system')]
}

/** Node's authorities, which include NODE_EXTRA_CA_CERTS, and the system's. Undefined if the system adds none. */
function allAuthorities(known: readonly string[]): string[] | undefined {
  const { X509Certificate } = process.getBuiltinModule('node:crypto')
  const keyOf = (pem: string) => pem.replace(/\s+/g, '')
  const added = new Map(systemCertificates().map((pem) => [keyOf(pem), pem]))
  for (const pem of known) added.delete(keyOf(pem))
  const valid = [...added.values()].filter((pem) => attempt(() => new X509Certificate(pem)))
  return valid.length === 0 ? undefined : [...known, ...valid]
}

interface Authorities {
  /** Node's list, which `tls.setDefaultCACertificates` replaces. */
  readonly known: readonly string[]
  readonly variables: string
  readonly ca: string[] | undefined
  context?: SecureContext
}

let cached: Authorities | undefined

function authorities(): Authorities {
  const known = loadTls().getCACertificates('default')
  const variables = `${process.env.SSL_CERT_FILE}\n${process.env.SSL_CERT_DIR}`
  if (cached?.known !== known || cached.variables !== variables)
    cached = { known, variables, ca: allAuthorities(known) }
  return cached
}

export const trustedAuthorities = (): string[] | undefined => authorities().ca

/** Shared by all connections, because parsing the authorities takes longer than a handshake. */
export function trustingContext(): SecureContext {
  const current = authorities()
  current.context ??= loadTls().createSecureContext({ ca: current.ca })
  return current.context
}

let isTrusting = false

/**
 * Makes every later TLS connection of the process trust the system's certificate authorities too. Call it before using a
 * library that opens its own connections. `HttpClient` does not need it.
 */
export function trustSystemAuthorities(): void {
  const tls = loadTls()
  // Node has this function since 24.5.
  if (isTrusting || tls.setDefaultCACertificates === undefined) return
  isTrusting = true
  const ca = trustedAuthorities()
  if (ca !== undefined) tls.setDefaultCACertificates(ca)
}
