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
