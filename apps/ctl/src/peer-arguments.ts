import { errorText, findPeer, hasPeerIdForm, type NamedPeer, namedPeerText, type PeerId } from '@cluster/interface'
import { type RestClient, RestError } from '@cluster/rest-api/client'
import { cidError, listArgument } from './arguments.ts'
import { ClientError } from './client-error.ts'

type Client = Pick<RestClient, 'peerNames'>

export const PEER_HELP = 'A peer is given by its name, its ID, or a unique prefix of its ID (10 characters or more).'

const PARSING = 'parsing peer ID'
const notAnId = (text: string): string => `failed to parse peer ID: ${cidError(text)}`

/** Parses a full peer ID. */
export function peerArgument(input: string): PeerId {
  const text = input.trim()
  if (hasPeerIdForm(text)) return text
  throw new ClientError(PARSING, notAnId(text))
}

/** Returns the ID of each peer among a command's arguments. Throws ClientError unless all of them are unambiguous. */
export function peersArgument(
  client: Client,
  argv: readonly unknown[],
  options?: { isRemoval: boolean },
): Promise<readonly PeerId[]> {
  const texts = argv.map((arg) => String(arg).trim())
  if (texts.length === 0 || texts.includes('')) throw new ClientError(PARSING, notAnId(''))
  return resolve(client, texts, { doing: PARSING, notIds: ([text = '']) => notAnId(text), ...options })
}

/** Returns the IDs of comma-separated peers. */
export const allocationsArgument = (client: Client, text: string): Promise<readonly PeerId[]> =>
  resolve(client, listArgument(text), {
    doing: 'decoding allocations',
    notIds: (texts) => `some peer IDs could not be decoded: ${texts.join()}`,
  })

interface Resolving {
  readonly doing: string
  /** Go's error message. */
  notIds(texts: readonly string[]): string
  readonly isRemoval?: boolean
}

/** Looks names up once, so that every request of a command goes to the same peers, and says which ones those are. */
async function resolve(client: Client, texts: readonly string[], how: Resolving): Promise<readonly PeerId[]> {
  const names = texts.filter((text) => !hasPeerIdForm(text))
  if (names.length === 0) return texts
  const known = await client.peerNames().catch((err: unknown) => {
    if (!(err instanceof RestError) || err.status !== 501) throw err
    throw new ClientError(how.doing, `${how.notIds(names)}: ${err.message}`)
  })
  const found = new Map(names.map((text) => [text, find(text, known, how)]))
  for (const peer of found.values()) process.stderr.write(`using peer ${namedPeerText(peer)}\n`)
  return texts.map((text) => found.get(text)?.id ?? text)
}

function find(text: string, known: readonly NamedPeer[], { doing, isRemoval = false }: Resolving): NamedPeer {
  try {
    return findPeer(text, known, { isRemoval })
  } catch (err) {
    throw new ClientError(doing, errorText(err))
  }
}
