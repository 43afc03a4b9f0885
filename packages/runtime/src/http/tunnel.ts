import { once } from 'node:events'
import { request } from 'node:http'
import { isIPv4, isIPv6, type Socket } from 'node:net'
import { hostOf, isSocks, type ProxyServer, portOf } from './proxy-variables.ts'

const SOCKS = { version: 5, noPassword: 0, password: 2, connect: 1, ipv4: 1, name: 3, ipv6: 4 }
/** The reply codes of RFC 1928, section 6. */
const SOCKS_FAILURES: Readonly<Record<number, string>> = {
  2: 'not allowed',
  3: 'network unreachable',
  4: 'host unreachable',
  5: 'refused by the host',
}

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

/** SOCKS 5 (RFC 1928), with the password authentication of RFC 1929. */
async function openSocksTunnel(socket: Socket, { credentials }: ProxyServer, target: URL): Promise<void> {
  const exchange = (message: readonly number[], replyBytes: number) => {
    socket.write(Uint8Array.from(message))
    return read(socket, replyBytes)
  }
  const methods = credentials === undefined ? [SOCKS.noPassword] : [SOCKS.noPassword, SOCKS.password]
  const [version, method] = await exchange([SOCKS.version, methods.length, ...methods], 2)
  if (version !== SOCKS.version) throw new Error('it does not speak SOCKS 5')
  const isAccepted =
    method === SOCKS.password && credentials !== undefined
      ? (await exchange([1, ...withLength(credentials.user), ...withLength(credentials.password)], 2))[1] === 0
      : method === SOCKS.noPassword
  if (!isAccepted) throw new Error('it needs a valid user and password')
  const port = portOf(target)
  const message = [SOCKS.version, SOCKS.connect, 0, ...socksAddressOf(hostOf(target)), port >> 8, port & 0xff]
  const [, reply = 0, , type, first = 0] = await exchange(message, 5)
  if (reply !== 0) throw new Error(SOCKS_FAILURES[reply] ?? `it responded with the SOCKS error ${reply}`)
  // Skip the rest of the address that the proxy has bound, and its port.
  await read(socket, (type === SOCKS.ipv4 ? 3 : type === SOCKS.ipv6 ? 15 : first) + 2)
}

function socksAddressOf(host: string): number[] {
  if (isIPv4(host)) return [SOCKS.ipv4, ...host.split('.').map(Number)]
  if (!isIPv6(host)) return [SOCKS.name, ...withLength(host)]
  // `URL` has normalized the address to hexadecimal groups.
  const [head = [], tail = []] = host.split('::').map((part) => part.match(/\w+/g) ?? [])
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail]
  return [SOCKS.ipv6, ...Buffer.from(groups.map((group) => group.padStart(4, '0')).join(''), 'hex')]
}

function withLength(text: string): number[] {
  const bytes = Buffer.from(text)
  if (bytes.length > 255) throw new Error('SOCKS limits the user, the password and the host to 255 bytes each')
  return [bytes.length, ...bytes]
}

function read(socket: Socket, length: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const check = () => {
      const bytes: Buffer | null = socket.read(length)
      if (bytes === null && !socket.destroyed) return
      socket.off('readable', check).off('close', check)
      if (bytes?.length === length) resolve(bytes)
      else reject(socket.errored ?? new Error('it closed the connection'))
    }
    socket.on('readable', check).on('close', check)
    check()
  })
}
