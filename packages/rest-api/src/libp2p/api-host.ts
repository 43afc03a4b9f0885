import { noise } from '@chainsafe/libp2p-noise'
import { yamux } from '@chainsafe/libp2p-yamux'
import type { MultiaddrText } from '@cluster/interface'
import { announceListenAddresses } from '@cluster/runtime/listen-addresses'
import { identify } from '@libp2p/identify'
import type { Libp2p, PrivateKey } from '@libp2p/interface'
import { preSharedKey } from '@libp2p/pnet'
import { tcp } from '@libp2p/tcp'
import { createLibp2p } from 'libp2p'

export interface ApiHostOptions {
  /** Defaults to a newly generated key. */
  readonly privateKey?: PrivateKey
  /** Listen addresses. Empty for a host that only dials. */
  readonly listen?: readonly MultiaddrText[]
  /** The secret of a private network, 32 bytes. */
  readonly secret?: Uint8Array | undefined
  readonly dialTimeoutMs?: number
}

const swarmKey = (secret: Uint8Array): Uint8Array =>
  new TextEncoder().encode(`/key/swarm/psk/1.0.0/\n/base16/\n${secret.toHex()}`)

/** Starts a libp2p host that only carries HTTP. With a secret, it joins that private network. */
export const createApiHost = ({
  privateKey,
  listen = [],
  secret,
  dialTimeoutMs = 15_000,
}: ApiHostOptions = {}): Promise<Libp2p> =>
  createLibp2p({
    ...(privateKey === undefined ? {} : { privateKey }),
    addresses: { listen: [...listen] },
    transports: [tcp()],
    ...(secret === undefined ? {} : { connectionProtector: preSharedKey({ psk: swarmKey(secret) }) }),
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionManager: { dialTimeout: dialTimeoutMs, addressDialTimeout: dialTimeoutMs, reconnectRetries: 0 },
    services: { identify: identify(), announceListenAddresses },
  })
