import { type Finding, warn } from '../doctor/finding.ts'
import type { UpgradedPeer } from './upgraded-peer.ts'

/** Up to 1.3.0, SSL_CERT_DIR could be a list, and both variables applied on macOS too. */
export function certificateVariables({ env }: UpgradedPeer): Finding | undefined {
  const ignored = ['SSL_CERT_FILE', 'SSL_CERT_DIR'].filter((name) =>
    process.platform === 'darwin' ? env[name] : name === 'SSL_CERT_DIR' && env[name]?.includes(':'),
  )
  if (ignored.length === 0) return undefined
  return warn(
    'certificates',
    `after the upgrade, this peer no longer trusts the certificate authorities in ${ignored.join(' and ')}`,
    `put them in one PEM file, set NODE_EXTRA_CA_CERTS to its path, and unset ${ignored.join(' and ')}`,
  )
}
