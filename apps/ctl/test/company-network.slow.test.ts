import { once } from 'node:events'
import { createServer } from 'node:http'
import { type AddressInfo, createServer as createTcpServer } from 'node:net'
import { freePort, TestProxy } from '@cluster/testkit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { resolveHosts } from '../src/hosts.ts'
import { runProgram } from './run-program.ts'
import { startCluster } from './server.ts'

vi.mock('node:dns/promises', () => ({
  lookup: async (name: string) => {
    if (name !== 'known.test') throw new Error('ENOTFOUND')
    return [{ family: 4, address: '10.0.0.1' }]
  },
}))

it.each([
  ['', '/ip4/10.0.0.1/tcp/1'],
  ['10.0.0.0/8', '/ip4/10.0.0.1/tcp/1'],
  ['known.test', '/dns4/known.test/tcp/1'],
])('with NO_PROXY=%s, a name of the API becomes %s', async (exempt, host) => {
  vi.stubEnv('HTTP_PROXY', 'proxy.test').stubEnv('NO_PROXY', exempt)
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await resolveHosts(['/dns4/known.test/tcp/1'], false)).toEqual([host])
})

const behindProxy = (host: string) => host.replace('/ip4/127.0.0.1', '/dns4/cluster.test')

it('reaches the API and a URL through the proxy', async () => {
  using proxy = await TestProxy.start()
  const site = createServer((_, response) => response.end('hello'))
  await once(site.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void site.close())
  const url = `http://site.test:${(site.address() as AddressInfo).port}/file`
  const { host } = await startCluster({ basic_auth_credentials: { a: 'b' } })
  const words = ['--host', behindProxy(host), '--basic-auth', 'a:b', '--force-http', 'add', url]
  expect(await runProgram(words, { HTTP_PROXY: proxy.address })).toMatchObject({ code: 0, stderr: '' })
  expect(proxy.requests).toContain(`GET ${url}`)
  expect(proxy.requests).toContainEqual(expect.stringMatching(/^POST http:\/\/cluster.test:\d+\/add/))
})

it("names the proxy instead of printing the proxy's error page", async () => {
  using proxy = await TestProxy.start({ credentials: 'a:b' })
  const { stdout } = await runProgram(['--host', 'cluster.test', 'id'], { HTTP_PROXY: proxy.address })
  expect(stdout).toContain(`HTTP status 407 (through the proxy http://${proxy.address} in HTTP_PROXY)`)
})

it('does not blame the peer when the proxy is down', async () => {
  const run = await runProgram(['--host', 'cluster.test', 'id'], { HTTP_PROXY: `127.0.0.1:${await freePort()}` })
  expect(run).toEqual({ code: 1, stdout: expect.stringContaining('HTTP_PROXY: no proxy is listening'), stderr: '' })
})

it.each([
  ['Content-Type: application/x-ndjson\r\nConnection: close', 'neither a length nor chunks'],
  ['Content-Length: 0', 'not from the API'],
])('fails if the proxy answers with "%s", which could hide a loss', async (headers, why) => {
  // Before it downloads, `get` asks whether the content is a backup.
  const noBackup = 'Content-Type: application/json\r\nContent-Length: 27\r\n\r\n{"requests":[],"next":null}'
  const proxy = createTcpServer((socket) =>
    socket.once('data', (request) =>
      socket.end(`HTTP/1.1 200 OK\r\n${/^GET \S*\/requests/.test(String(request)) ? noBackup : `${headers}\r\n\r\n`}`),
    ),
  )
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void proxy.close())
  const env = { HTTP_PROXY: `127.0.0.1:${(proxy.address() as AddressInfo).port}` }
  for (const words of [
    ['pin', 'ls'],
    ['add', import.meta.filename],
    ['get', '--format=car', '-o', '-', 'bafkqaaa'],
  ]) {
    const { code, stdout, stderr } = await runProgram(['--host', 'cluster.test', ...words], env)
    expect([code === 0, stdout + stderr]).toEqual([false, expect.stringContaining(why)])
  }
})
