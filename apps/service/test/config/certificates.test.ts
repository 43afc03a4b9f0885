import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { checkCertificates } from '../../src/config/certificates.ts'
import { temporaryFolder } from '../folder.ts'
import { changed, read } from './golden-file.ts'

const TLS = join(import.meta.dirname, '../../../../packages/rest-api/test/tls')
const CERT = join(TLS, 'cert.pem')
const KEY = join(TLS, 'key.pem')
const end = new X509Certificate(readFileSync(CERT)).validToDate.getTime()

const check = (cert: string, key: string, now = end - 1) =>
  checkCertificates(read(changed({ 'api.pinsvcapi.ssl_cert_file': cert, 'api.pinsvcapi.ssl_key_file': key })), now)

describe('the certificate of an API', () => {
  it('is accepted with its matching key', async () => {
    expect(await check(CERT, KEY)).toEqual([])
    expect(await check('', '')).toEqual([])
  })

  it('causes a warning once it has expired', async () => {
    expect(await check(CERT, KEY, end + 1)).toMatchObject([{ text: expect.stringContaining('expired on') }])
  })

  it('is rejected if its chain is damaged', async () => {
    const chain = join(temporaryFolder(), 'chain.pem')
    writeFileSync(chain, `${readFileSync(CERT)}\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n`)
    await expect(check(chain, KEY)).rejects.toThrow('ssl_cert_file: cannot be used for TLS')
  })

  it('is rejected if a file is missing, has the wrong content, or the key does not match', async () => {
    const other = join(temporaryFolder(), 'other.pem')
    const { privateKey } = generateKeyPairSync('ed25519')
    writeFileSync(other, privateKey.export({ type: 'pkcs8', format: 'pem' }))
    await expect(check('/none.pem', KEY)).rejects.toThrow('api.pinsvcapi.ssl_cert_file: ENOENT')
    await expect(check(CERT, '/none.pem')).rejects.toThrow('api.pinsvcapi.ssl_key_file: ENOENT')
    await expect(check(KEY, KEY)).rejects.toThrow('ssl_cert_file: no certificate found')
    await expect(check(CERT, CERT)).rejects.toThrow('ssl_key_file: no unencrypted private key found')
    await expect(check(CERT, other)).rejects.toThrow('ssl_key_file: the key does not match the certificate')
  })
})
