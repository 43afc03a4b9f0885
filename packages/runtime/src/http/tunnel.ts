import { once } from 'node:events'
// biome-ignore lint/style/noRestrictedImports: implements @cluster/runtime/http
import { request } from 'node:http'
import type { Socket } from 'node:net'
import { errorText } from '@cluster/interface'
import { hostOf, isSocks, type ProxyServer, portOf } from './proxy-variables.ts'

export const authorizationOf = ({ credentials }: ProxyServer): Record<string, string> =>
  credentials === undefined
    ? {}
    : {
        'proxy-authorization': `Basic ${Buffer.from(`${credentials.user}:${credentials.password}`).toString('base64')}`,
      }

/** Asks the proxy at the other end of the socket to connect it to the target. The proxy resolves the target's name. */
export const openTunnel = (socket: Socket, proxy: ProxyServer, target: URL): Promise<void> =>
  (isSocks(proxy) ? openSocksTunnel : openHttpTunnel)(socket, proxy, target)

async function openHttpTunnel(socket: Socket, proxy: ProxyServer, target: URL): Promise<void> {
  const path = `${target.hostname}:${portOf(target)}`
  const headers = { host: path, connection: 'keep-alive', ...authorizationOf(proxy) }
  const sent = request({ method: 'CONNECT', path, headers, createConnection: () => socket }).end()
  const [{ statusCode }] = await once(sent, 'connect')
  if (statusCode === 407) throw new Error('it needs a valid user and password (status 407)')
  if (statusCode < 200 || statusCode > 299) throw new Error(`it responded to CONNECT with status ${statusCode}`)
}

async function openSocksTunnel(socket: Socket, { url, credentials }: ProxyServer, target: URL): Promise<void> {
  const { user: userId = '', password = '' } = credentials ?? {}
  const destination = { host: hostOf(target), port: portOf(target) }
  // The library would throw in an event handler, which ends the process.
  if ([userId, password, destination.host].some((text) => Buffer.byteLength(text) > 255))
    throw new Error('SOCKS limits the user, the password and the host to 255 bytes each')
  const { SocksClient } = await import('socks')
  // The socket may have failed while the library was loaded.
  if (socket.destroyed) throw socket.errored ?? new Error('it closed the connection')
  const proxy = { type: 5, host: hostOf(url), port: portOf(url), userId, password } as const
  await SocksClient.createConnection({ command: 'connect', existing_socket: socket, proxy, destination }).catch(
    (err) => {
      // The library's error holds the password, so it must not become a cause.
      throw new Error(errorText(err))
    },
  )
}
