import { networkInterfaces } from 'node:os'
import { errorText, type Logger } from '@cluster/interface'
import type { Connection, Libp2p } from '@libp2p/interface'
import { isAlive } from './instances.ts'

const POLL_MS = 1_000
/**
 * Timeout for checking that a connection is still alive. It can be short, because a connection that is closed by
 * mistake is reopened immediately.
 */
const PROBE_TIMEOUT_MS = 1_000

export const ownAddresses = (): ReadonlySet<string> =>
  new Set(
    Object.values(networkInterfaces())
      .flat()
      .flatMap((each) => (each === undefined ? [] : [each.address])),
  )

/**
 * Closes dead connections quickly after an IP address change. When a machine's address changes, its connections die
 * without either end being notified, and keep-alive pings would take 15 seconds to notice. So a peer probes its
 * connections as soon as it loses a local address. Likewise, when a remote peer connects again, its older connections
 * are probed.
 */
export function watchAddressChanges(host: Libp2p, logger: Logger): void {
  const probe = async (connection: Connection): Promise<void> => {
    if (!(await isAlive(connection, PROBE_TIMEOUT_MS)))
      connection.abort(new Error('no response after an address change'))
  }
  const probeAll = (connections: readonly Connection[]): void => {
    for (const connection of connections)
      probe(connection).catch((err: unknown) =>
        logger.debug('cannot close a stale connection', { err: errorText(err) }),
      )
  }
  host.addEventListener('connection:open', ({ detail }) =>
    probeAll(host.getConnections(detail.remotePeer).filter((connection) => connection !== detail)),
  )
  let timer: NodeJS.Timeout | undefined
  host.addEventListener('start', () => {
    let known = ownAddresses()
    timer = setInterval(() => {
      const now = ownAddresses()
      const lost = [...known].filter((address) => !now.has(address))
      known = now
      if (lost.length === 0) return
      logger.info(`this machine no longer has the address ${lost.join(', ')}: checking which connections still work`)
      probeAll(host.getConnections())
    }, POLL_MS)
    timer.unref()
  })
  host.addEventListener('stop', () => clearInterval(timer))
}
