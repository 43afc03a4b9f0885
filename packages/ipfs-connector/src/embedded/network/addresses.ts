const MAX_ADDRESSES = 32
const MAX_ADDRESS_LENGTH = 400
const HTTP_ADDRESS = /^\/(?:ip[46]|dns[46]?)\/([\w.:-]+)\/tcp\/(\d+)\/(http|https|tls\/http)(?:\/p2p\/\w+)?$/

const isNeverDialed = (address: string): boolean => /\/udp\/|\/p2p-circuit/.test(address)

/** Bounds the addresses that a stranger lists. UDP and relays are dropped first. */
export const boundAddresses = (addresses: readonly string[]): string[] =>
  [...new Set(addresses)]
    .filter((address) => address.length <= MAX_ADDRESS_LENGTH)
    .sort((a, b) => Number(isNeverDialed(a)) - Number(isNeverDialed(b)))
    .slice(0, MAX_ADDRESSES)

/** The URL of an HTTP multiaddress. */
export function gatewayOf(address: string): string | undefined {
  const [, host, port, protocol] = HTTP_ADDRESS.exec(address) ?? []
  if (host === undefined) return undefined
  return URL.parse(`${protocol === 'http' ? 'http' : 'https'}://${host.includes(':') ? `[${host}]` : host}:${port}`)
    ?.origin
}
