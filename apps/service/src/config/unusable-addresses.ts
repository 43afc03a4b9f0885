import { isDialable, type ListenObstacle, listenObstacle } from '@cluster/host/section'
import { errorText } from '@cluster/interface'
import { parsePeerAddress } from '@cluster/peerstore'
import type { ServiceConfig } from './schema.ts'
import type { ConfigWarning } from './warning.ts'

/** What `init` writes, here and in Go. Go does not listen on it either, so nothing is lost. */
const INITIAL_QUIC = /^\/ip4\/0\.0\.0\.0\/udp\/\d+\/quic$/

const OBSTACLES: Readonly<Record<ListenObstacle, ConfigWarning>> = {
  transport: { text: 'only TCP and WebSocket are supported', fix: 'remove it, or use a /tcp or /ws address' },
  certificate: {
    text: 'a peer has no TLS certificate',
    fix: 'listen on /ws behind a reverse proxy that terminates TLS, and announce the /wss address of the proxy',
  },
  port: { text: 'a TCP address has the same port', fix: 'give it a port of its own' },
}

/** Removes the entries of `peer_addresses` that name no peer. They cause only a warning, because Go starts with them. */
export function dropInvalidPeerAddresses({ cluster }: ServiceConfig): readonly ConfigWarning[] {
  const warnings: ConfigWarning[] = []
  cluster.peer_addresses = cluster.peer_addresses.flatMap((address) => {
    try {
      return parsePeerAddress(address).address
    } catch (err) {
      warnings.push({
        text: `cluster.peer_addresses: skipping ${address}: ${errorText(err)}`,
        fix: 'use one of the addresses that `ipfs-cluster-ctl id` prints on that peer',
      })
      return []
    }
  })
  return warnings
}

/** Names each listen, announce or peer address that this peer cannot use. */
export function unusableAddressWarnings({ cluster, ipfs_connector }: ServiceConfig): readonly ConfigWarning[] {
  const { embedded } = ipfs_connector
  const warning = (key: string, address: string, obstacle: ListenObstacle | undefined) =>
    obstacle === undefined
      ? []
      : { text: `${key}: cannot use ${address}: ${OBSTACLES[obstacle].text}`, fix: OBSTACLES[obstacle].fix }
  const listened = (key: string, all: readonly string[] = []) =>
    all.flatMap((address) => (INITIAL_QUIC.test(address) ? [] : warning(key, address, listenObstacle(address, all))))
  const dialed = (key: string, all: readonly string[] = []) =>
    all.flatMap((address) => warning(key, address, isDialable(address) ? undefined : 'transport'))
  return [
    ...listened('cluster.listen_multiaddress', cluster.listen_multiaddress),
    ...dialed('cluster.announce_multiaddress', cluster.announce_multiaddress),
    ...dialed('cluster.peer_addresses', cluster.peer_addresses),
    ...listened('ipfs_connector.embedded.listen_multiaddress', embedded?.listen_multiaddress),
    ...dialed('ipfs_connector.embedded.announce_multiaddress', embedded?.announce_multiaddress),
    ...dialed('ipfs_connector.embedded.peering', embedded?.peering),
  ]
}
