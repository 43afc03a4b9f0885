import { hasV0Form, type PeerId } from '@cluster/interface'
import { cidError, listArgument } from './arguments.ts'
import { ClientError } from './client-error.ts'

/** Matches peer IDs that embed their public key (`12D3KooW…`), and peer IDs written as a CID. */
const PEER = /^(1[1-9A-HJ-NP-Za-km-z]{40,}|[bkz][a-zA-Z0-9]{40,})$/

const isPeer = (text: string): boolean => hasV0Form(text) || PEER.test(text)

export function peerArgument(input: string | undefined): PeerId {
  const text = input?.trim() ?? ''
  if (isPeer(text)) return text
  throw new ClientError('parsing peer ID', `failed to parse peer ID: ${cidError(text)}`)
}

/** Parses comma-separated peer IDs. */
export function allocationsArgument(text: string): readonly PeerId[] {
  const peers = listArgument(text)
  const invalid = peers.filter((peer) => !isPeer(peer))
  if (invalid.length > 0)
    throw new ClientError(
      'decoding allocations',
      `some peer IDs could not be decoded: ${invalid.join()}. \`peers ls\` lists the valid IDs`,
    )
  return peers
}
