import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type FakeClusterApi, MemoryLogger, VirtualClock } from '@cluster/testkit'
import { onTestFinished } from 'vitest'
import { defaultIpfsProxyConfig } from '../src/proxy/config.ts'
import { createIpfsProxy, type IpfsProxyConfig, type IpfsProxyDeps } from '../src/proxy/index.ts'
import { rawRequest } from './raw-request.ts'
import { fakeApi, portOf } from './server-for-test.ts'

interface Seen {
  method: string
  url: string
  headers: string[]
}

interface Settings {
  api?: FakeClusterApi
  daemon?: boolean
  users?: IpfsProxyDeps['users']
  cors?: IpfsProxyDeps['cors']
  allowAnonymous?: boolean
}

/** Starts a proxy in front of a fake daemon with scripted responses. */
export const startProxy = async (
  response: (req: IncomingMessage, res: ServerResponse) => void,
  {
    api = fakeApi(),
    daemon: hasDaemon,
    users,
    cors,
    allowAnonymous,
    ...section
  }: Partial<IpfsProxyConfig> & Settings = {},
) => {
  const seen: Seen[] = []
  const daemon = createServer((req, res) => {
    seen.push({ method: req.method ?? '', url: req.url ?? '', headers: req.rawHeaders })
    response(req, res)
  })
  await once(daemon.listen(0, '127.0.0.1'), 'listening')
  const clock = new VirtualClock()
  const proxy = createIpfsProxy(
    { api, users, cors, allowAnonymous, clock, logger: new MemoryLogger() },
    {
      ...defaultIpfsProxyConfig,
      listen_multiaddress: ['/ip4/127.0.0.1/tcp/0'],
      node_multiaddress: `/ip4/127.0.0.1/tcp/${(daemon.address() as AddressInfo).port}`,
      ...section,
    },
    hasDaemon === undefined ? {} : { daemon: hasDaemon },
  )
  await proxy.start()
  const stopListening = () => {
    daemon.close()
    daemon.closeAllConnections()
  }
  onTestFinished(async () => {
    stopListening()
    await proxy.stop()
  })
  const port = portOf(proxy.addresses[0] ?? '')
  const post = (path: string, body?: string, headers: [string, string][] = []) =>
    rawRequest(port, { method: 'POST', path: `/api/v0/${path}`, body, headers })
  return { api, clock, seen, port, post, stopListening }
}
