import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { expect, test } from 'vitest'
import { restApiConfig } from '../src/index.ts'
import { fakeApi, startServer } from './server-for-test.ts'

const file = (name: string): string => join(import.meta.dirname, `tls/${name}.pem`)
const OLD = { ssl_cert_file: file('cert'), ssl_key_file: file('key') }
const RENEWED = { ssl_cert_file: file('renewed-cert'), ssl_key_file: file('renewed-key') }

const certificateOf = (port: number): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false }, () => {
      resolve(socket.getPeerX509Certificate()?.toString() ?? '')
      socket.destroy()
    })
    socket.once('error', reject)
  })

test('changes to users, headers and CORS apply at run time, even to open connections', async () => {
  const { server, url } = await startServer(fakeApi())
  const ask = async (password?: string) => {
    const authorization = password === undefined ? undefined : `Basic ${btoa(`alice:${password}`)}`
    const headers = { origin: 'https://one.example', ...(authorization && { authorization }) }
    const response = await fetch(`${url}/id`, { headers })
    return [response.status, response.headers.get('access-control-allow-origin'), response.headers.get('x-by')]
  }
  expect(await ask()).toEqual([403, '*', null])
  const section = { cors_allowed_origins: ['https://one.example'], headers: { 'X-By': ['us'] } }
  await server.configure(restApiConfig.parse({ ...section, basic_auth_credentials: { alice: 'a' } }))
  expect(await ask()).toEqual([401, 'https://one.example', 'us'])
  expect(await ask('a')).toEqual([200, 'https://one.example', 'us'])
  await server.configure(restApiConfig.parse({ basic_auth_credentials: { alice: 'b' } }))
  expect([await ask('a'), await ask('b')]).toEqual([
    [401, '*', null],
    [200, '*', null],
  ])
})

test('new connections get a renewed certificate, or the old one if the new one is unreadable', async () => {
  const { server, port } = await startServer(fakeApi(), OLD)
  const textOf = (path: string) => readFileSync(path, 'utf8').trim()
  expect(await server.configure(restApiConfig.parse(OLD))).toBe(false)
  const missing = restApiConfig.parse({ ...OLD, ssl_key_file: 'missing.pem' })
  await expect(server.configure(missing)).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
  expect((await certificateOf(port)).trim()).toBe(textOf(OLD.ssl_cert_file))
  expect(await server.configure(restApiConfig.parse(RENEWED))).toBe(true)
  expect((await certificateOf(port)).trim()).toBe(textOf(RENEWED.ssl_cert_file))
})
