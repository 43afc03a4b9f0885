import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { systemClock } from '@cluster/runtime'
import { freePort, MemoryLogger } from '@cluster/testkit'
import { expect, it, onTestFinished } from 'vitest'
import { readConfig } from '../src/config/load.ts'
import { generateIdentity } from '../src/identity.ts'
import { Apis } from '../src/peer/apis.ts'
import { changed } from './config/golden-file.ts'

const TLS = join(import.meta.dirname, '../../../packages/rest-api/test/tls')

async function servedCertificate(port: number): Promise<string | undefined> {
  const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const certificate = socket.getPeerX509Certificate()
  socket.destroy()
  return certificate?.fingerprint256
}

it('variables alone turn the S3 API on, and a reload renews its certificate and the expiry that is monitored', async () => {
  const port = await freePort()
  const configWith = (prefix: string) =>
    readConfig(changed({ api: {} }), 'service.json', TLS, {
      CLUSTER_S3_HTTPLISTENMULTIADDRESS: `/ip4/127.0.0.1/tcp/${port}`,
      CLUSTER_S3_SSLCERTFILE: `${prefix}cert.pem`,
      CLUSTER_S3_SSLKEYFILE: `${prefix}key.pem`,
    }).config
  const deps = { configFolder: TLS, clock: systemClock, logger: new MemoryLogger() }
  const apis = new Apis({
    identity: await generateIdentity(),
    ...deps,
    config: configWith(''),
    metrics: undefined,
    tracing: undefined,
  })
  onTestFinished(() => apis.stop())
  const expectServed = async (name: string) => {
    const file = join(TLS, name)
    const { fingerprint256, validToDate } = new X509Certificate(readFileSync(file))
    expect(await servedCertificate(port)).toBe(fingerprint256)
    expect(apis.certificates).toEqual([{ api: 's3', file, expiresMs: validToDate.getTime() }])
  }
  await apis.start({}, [])
  await expectServed('cert.pem')
  expect(await apis.configure(configWith('renewed-'))).toMatchObject([{ key: 'api.s3.ssl_cert_file' }])
  await expectServed('renewed-cert.pem')
})
