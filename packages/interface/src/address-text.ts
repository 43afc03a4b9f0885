const SCHEME = /^(?:[a-z]+:\/\/|\/(?:ip(?:v?[46])?|dns[46]?)\/)/i
const HOST_PORT = /^(?:\[([^\]]+)\]|([\w.:-]+?))(?::|\/tcp\/|\/)(\d+)(\/p2p\/\w+)?\/?$/

/**
 * Builds the error message for an invalid multiaddress: `why`, plus the correct form if it can be guessed. Common
 * mistakes are `0.0.0.0:9094`, `http://ipfs:5001`, `/ip4/ipfs/tcp/5001` and `/ip4/127.0.0.1/9094`.
 */
export function addressTypoHint(text: string, why: string): string {
  const [, inBrackets, plain = '', port, peer = ''] = HOST_PORT.exec(text.replace(SCHEME, '')) ?? []
  if (port === undefined) return why
  const host = inBrackets ?? plain
  const protocol = host.includes(':') ? 'ip6' : /^[\d.]+$/.test(host) ? 'ip4' : 'dns4'
  const suggestion = `/${protocol}/${host}/tcp/${port}${peer}`
  return suggestion === text ? why : `${why}: write it as ${suggestion}`
}

/** Whether a multiaddress can only be reached from its own machine. */
export const isLoopback = (address: string): boolean => /^\/(ip4\/127\.|ip6\/::1\/|dns[46]?\/localhost\/)/.test(address)
