import { errorText, type Logger, type MultiaddrText } from '@cluster/interface'
import { withMethods } from '@cluster/runtime'
import { trustSystemAuthorities } from '@cluster/runtime/http'
import { type MultiaddrConnection, type Transport, transportSymbol, type Upgrader } from '@libp2p/interface'
import { AbstractMultiaddrConnection } from '@libp2p/utils'
import type { WebSocketsComponents } from '@libp2p/websockets'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { isWebSocket, listenersAmong } from './addresses.ts'

type Components = WebSocketsComponents & { transportManager: { listen(addresses: Multiaddr[]): Promise<void> } }

export interface OptionalListeners {
  /** Opens the WebSocket listeners that may fail. Call it once the host has started. */
  listen(): Promise<void>
}

/**
 * Returns a WebSocket transport, and the service that opens its optional listeners. libp2p's module is loaded now if
 * `listen` has a WebSocket address, and otherwise by the first dial of one.
 */
export async function lazyWebSockets(listen: readonly MultiaddrText[], logger: Logger) {
  const { required, optional } = listenersAmong(listen)
  const load = () => {
    trustSystemAuthorities()
    return import('@libp2p/websockets')
  }
  const loaded = [...required, ...optional].some(isWebSocket) ? await load() : undefined
  const filter = (addresses: Multiaddr[]) => addresses.filter((address) => isWebSocket(address.toString()))
  const transport = (components: Components): Transport => {
    let inner = loaded?.webSockets()(components)
    return {
      [transportSymbol]: true,
      [Symbol.toStringTag]: '@libp2p/websockets',
      dialFilter: filter,
      listenFilter: filter,
      async dial(address, options) {
        inner ??= (await load()).webSockets()(components)
        // Node reports a failed WebSocket with an event, which has no stack and often no message.
        return inner.dial(address, { ...options, upgrader: closingSockets(options.upgrader) }).catch((err: unknown) => {
          if (err instanceof Error) throw err
          const why =
            'check the address, the reverse proxy and its certificate. For a private CA, set NODE_EXTRA_CA_CERTS'
          throw Object.assign(new Error(`the WebSocket handshake failed: ${why}`), { name: 'WebSocketError' })
        })
      },
      createListener({ upgrader }) {
        if (inner === undefined) throw new Error('no WebSocket listener is configured')
        return inner.createListener({ upgrader: closingSockets(upgrader) })
      },
    }
  }
  const listeners = ({ transportManager }: Components): OptionalListeners => ({
    async listen() {
      for (const address of optional)
        await transportManager.listen([multiaddr(address)]).catch((err: unknown) => {
          const why = /\bE[A-Z]{4,}\b/.exec(errorText(err))?.[0] ?? errorText(err)
          logger.warn(`cannot listen on ${address}: ${why}. Fix: choose a free port and an address of this machine`)
        })
    },
  })
  return { transport, listeners }
}

/**
 * Closes the socket of an aborted connection. @libp2p/websockets 10.1 tries that with the close code 1006, which no
 * endpoint may send, so the socket would stay open.
 */
function closingSockets(upgrader: Upgrader): Upgrader {
  const watched = (connection: MultiaddrConnection) => {
    if (connection instanceof AbstractMultiaddrConnection)
      connection.addEventListener('close', () => void connection.sendClose().catch(() => {}), { once: true })
    return connection
  }
  return withMethods(upgrader, {
    upgradeInbound: (connection, options) => upgrader.upgradeInbound(watched(connection), options),
    upgradeOutbound: (connection, options) => upgrader.upgradeOutbound(watched(connection), options),
  })
}
