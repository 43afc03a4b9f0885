import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { buffer } from 'node:stream/consumers'
import type { Peer } from './peer.ts'
import { freePorts } from './ports.ts'

/** Adds a gateway to the configuration of a peer, and returns its port. */
export async function enableGateway(peer: Peer, section: Record<string, unknown> = {}): Promise<number> {
  const [port = 0] = await freePorts(1)
  await peer.configure({
    'api.gateway': { http_listen_multiaddress: `/ip4/127.0.0.1/tcp/${port}`, serve: 'all', ...section },
  })
  return port
}

/** Opens a link to a local gateway as a browser does: Node resolves no subdomains of localhost. */
export async function openLink(url: string): Promise<{ status: number; body: Buffer; disposition: string }> {
  const { host, port, pathname, search } = new URL(url)
  const request = get({ host: '127.0.0.1', port, path: pathname + search, headers: { host }, agent: false })
  const response: IncomingMessage = (await once(request, 'response'))[0]
  const body = await buffer(response)
  const { location, 'content-disposition': disposition = '' } = response.headers
  if (location !== undefined) return openLink(new URL(location, url).href)
  return { status: response.statusCode ?? 0, body, disposition }
}
