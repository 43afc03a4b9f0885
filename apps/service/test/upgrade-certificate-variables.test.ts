import { expect, it } from 'vitest'
import { upgradedPeer } from './upgraded-peer.ts'

it.each([
  [{}, 0],
  [{ SSL_CERT_DIR: '/a:/b' }, 1],
  [{ SSL_CERT_DIR: '/a', SSL_CERT_FILE: '/b:c' }, process.platform === 'darwin' ? 1 : 0],
])('upgrade-check names the certificate variables that stop working: %j', async (env, count) => {
  expect(await upgradedPeer({}, '1.3.0').lines('certificates', env)).toHaveLength(count)
})
