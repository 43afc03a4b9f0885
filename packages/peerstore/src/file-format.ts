import { addressTypoHint, errorText, type MultiaddrText, type PeerId } from '@cluster/interface'
import { decodeLossy, notUtf8 } from '@cluster/runtime/text'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'

export interface PeerAddress {
  readonly peer: PeerId
  /** Ends in `/p2p/<peer>`. */
  readonly address: MultiaddrText
}

/**
 * Returns the canonical form of a peer id that libp2p can dial. Throws if the id is not derived from a key. This
 * catches more typos than `parsePeerId` in `@cluster/runtime/forms`, which accepts any multihash, as Go does.
 */
export const dialablePeerId = (text: string): PeerId => {
  try {
    return peerIdFromString(text).toString()
  } catch (err) {
    throw new Error(`${JSON.stringify(text)} is not a valid peer ID`, { cause: err })
  }
}

const addressOf = (text: string): Multiaddr => {
  try {
    return multiaddr(text)
  } catch (err) {
    throw new Error(addressTypoHint(text, errorText(err)), { cause: err })
  }
}

export interface BadLine {
  /** The line number, counted from 1. */
  readonly line: number
  readonly text: string
  readonly why: string
}

/** Parses a multiaddress with a peer id. The legacy form `/ipfs/<id>` becomes `/p2p/<id>`. Throws if it is invalid. */
export function parsePeerAddress(written: string): PeerAddress {
  const text = written.trim().replace('/ipfs/', '/p2p/')
  const parsed = addressOf(text)
  const last = parsed.getComponents().at(-1)
  const peer = last?.name === 'p2p' ? last.value : undefined
  if (peer === undefined) throw new Error('it does not end in /p2p/<peer id>')
  // Validate the peer id separately. `multiaddr` only checks its characters, not that it is derived from a key.
  return { peer: dialablePeerId(peer), address: parsed.toString() }
}

/** A comment runs from `#`, `//` or `;` to the end of the line. The marker must start the line or follow a space. */
const COMMENT = /(^|\s)(#|\/\/|;).*$/
/**
 * Splits a line into addresses, usually one. Control characters, such as zeros left by a power loss, count as spaces.
 */
const itemsOf = (line: string): readonly string[] =>
  line
    .replace(/\p{Cc}/gu, ' ')
    .trim()
    .replace(COMMENT, '')
    .split(/[\s,]+/)
    .filter((item) => item !== '')

/**
 * Parses the peerstore file (docs/internals/go/files.md#peerstore), in any encoding that editors commonly write. Invalid lines
 * are returned in `problems`.
 */
export function parsePeerstore(content: string | Uint8Array): { addresses: PeerAddress[]; problems: BadLine[] } {
  const text = typeof content === 'string' ? content : decodeLossy(content)
  const addresses: PeerAddress[] = []
  const problems: BadLine[] = []
  const items = text.split(/\r\n|\r|\n/).flatMap((line, index) => itemsOf(line).map((item) => [index, item] as const))
  for (const [index, line] of items) {
    try {
      if (!line.startsWith('/')) throw new Error(addressTypoHint(line, 'it does not begin with /'))
      if (line.includes('\ufffd')) throw new Error('it is not valid UTF-8')
      addresses.push(parsePeerAddress(line))
    } catch (err) {
      problems.push({ line: index + 1, text: line, why: errorText(err) })
    }
  }
  if (addresses.length > 0 || !/\S\0+\w/.test(text)) return { addresses, problems }
  return { addresses, problems: [{ line: 1, text: 'the whole file', why: notUtf8().message }] }
}

const isDns = (address: MultiaddrText): boolean => /^\/dns(4|6|addr)?\//.test(address)

/**
 * Selects the addresses of a peer to write to the peerstore file. If the peer has DNS addresses, only those are kept,
 * since they stay valid longer. Otherwise its IP addresses are kept, sorted.
 */
export function addressesToKeep(addresses: readonly MultiaddrText[]): readonly MultiaddrText[] {
  const names = addresses.filter(isDns)
  return names.length > 0 ? names : [...addresses].sort()
}

export function formatPeerstore(peers: Iterable<readonly MultiaddrText[]>): string {
  let text = ''
  for (const addresses of peers) for (const address of addressesToKeep(addresses)) text += `${address}\n`
  return text
}
