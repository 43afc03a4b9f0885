import { generateKeyPairSync, type KeyObject, randomUUID, sign, X509Certificate } from 'node:crypto'
import { isIPv4 } from 'node:net'

/** One DER element. Node can read certificates, but cannot make them. */
function der(tag: number, ...parts: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(parts)
  const { length } = content
  const size = length < 128 ? [length] : length < 256 ? [0x81, length] : [0x82, length >> 8, length & 0xff]
  return Buffer.concat([Buffer.from([tag, ...size]), content])
}
const sequence = (...parts: readonly Uint8Array[]) => der(0x30, ...parts)
const oid = (hex: string) => der(0x06, Buffer.from(hex, 'hex'))
const commonName = (name: string) => sequence(der(0x31, sequence(oid('550403'), der(0x0c, Buffer.from(name)))))
const ECDSA_SHA256 = sequence(oid('2a8648ce3d040302'))
const IS_AUTHORITY = sequence(oid('551d13'), der(0x04, sequence(der(0x01, Buffer.of(0xff)))))
const VALIDITY = sequence(der(0x17, Buffer.from('200101000000Z')), der(0x18, Buffer.from('21200101000000Z')))

const newKeys = () => generateKeyPairSync('ec', { namedCurve: 'P-256' })

/** A certificate authority that nothing trusts yet. */
export class TestAuthority {
  readonly #name = `Test CA ${randomUUID()}`
  readonly #keys = newKeys()
  /** In PEM format. */
  readonly certificate: string = this.#sign(this.#name, this.#keys.publicKey, IS_AUTHORITY)

  /** Issues a certificate for DNS names and IPv4 addresses. */
  issue(...hosts: readonly string[]): { cert: string; key: string } {
    const { publicKey, privateKey } = newKeys()
    const names = hosts.map((host) =>
      isIPv4(host) ? der(0x87, Buffer.from(host.split('.').map(Number))) : der(0x82, Buffer.from(host)),
    )
    const cert = this.#sign('server', publicKey, sequence(oid('551d11'), der(0x04, sequence(...names))))
    return { cert, key: String(privateKey.export({ type: 'pkcs8', format: 'pem' })) }
  }

  #sign(subject: string, key: KeyObject, extension: Buffer): string {
    const signed = sequence(
      der(0xa0, der(0x02, Buffer.of(2))),
      der(0x02, Buffer.of(1)),
      ECDSA_SHA256,
      commonName(this.#name),
      VALIDITY,
      commonName(subject),
      key.export({ type: 'spki', format: 'der' }),
      der(0xa3, sequence(extension)),
    )
    const signature = der(0x03, Buffer.of(0), sign('sha256', signed, this.#keys.privateKey))
    return new X509Certificate(sequence(signed, ECDSA_SHA256, signature)).toString()
  }
}
