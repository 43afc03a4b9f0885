import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { createSecureContext } from 'node:tls'
import { ClusterError, errorText } from '@cluster/interface'
import type { ServiceConfig } from './schema.ts'
import type { ConfigWarning } from './warning.ts'

interface TlsFiles {
  /** The section of service.json that names the files. */
  section: string
  cert: string
  key: string
}

const tlsFilesOf = ({ api: { restapi, pinsvcapi, gateway, s3 } }: ServiceConfig): readonly TlsFiles[] =>
  Object.entries({ restapi, pinsvcapi, gateway, s3 }).flatMap(([name, api]) =>
    api === undefined || api.ssl_cert_file === ''
      ? []
      : [{ section: `api.${name}`, cert: api.ssl_cert_file, key: api.ssl_key_file }],
  )

/**
 * Validates the TLS certificates and keys of the APIs, so that bad ones fail the start early. Throws CONFIG_INVALID.
 */
export async function checkCertificates(config: ServiceConfig, now: number): Promise<readonly ConfigWarning[]> {
  const warnings: ConfigWarning[] = []
  for (const files of tlsFilesOf(config)) {
    const certificate = await readPem(files, 'cert', (pem) => new X509Certificate(pem))
    const key = await readPem(files, 'key', (pem) => createPrivateKey(pem))
    if (!certificate.checkPrivateKey(key)) throw invalid(files, 'key', 'the key does not match the certificate')
    try {
      // OpenSSL also rejects a weak key, and a damaged certificate further down the chain.
      createSecureContext({ cert: await readFile(files.cert) })
    } catch (err) {
      throw invalid(files, 'cert', `cannot be used for TLS: ${errorText(err)}`)
    }
    const end = certificate.validToDate
    if (end.getTime() < now)
      warnings.push({ text: `${files.cert} expired on ${end.toISOString()}`, fix: 'renew the certificate' })
  }
  return warnings
}

const invalid = (files: TlsFiles, which: 'cert' | 'key', why: string): ClusterError =>
  new ClusterError('CONFIG_INVALID', {
    file: files[which],
    problems: [`${files.section}.ssl_${which}_file: ${why}`],
  })

async function readPem<T>(files: TlsFiles, which: 'cert' | 'key', parse: (pem: Buffer) => T): Promise<T> {
  const pem = await readFile(files[which]).catch((err: unknown) => {
    throw invalid(files, which, errorText(err))
  })
  try {
    return parse(pem)
  } catch {
    const what = which === 'cert' ? 'no certificate' : 'no unencrypted private key'
    throw invalid(files, which, `${what} found: expected a PEM file`)
  }
}
