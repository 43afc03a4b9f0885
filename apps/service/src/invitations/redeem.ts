import { type JoinClient, joinClient } from '@cluster/host'
import { type Clock, ClusterError, errorText, type MultiaddrText } from '@cluster/interface'
import { usableFrom, withPeerId } from '@cluster/peerstore'
import type { PrivateKey } from '@libp2p/interface'
import { decodeMessage, encodeMessage, joinReply, type Offer } from './messages.ts'
import { expired, hashOf, idOf, parseToken } from './token.ts'

/** A token that the inviting peer would accept. It has not been used yet. */
export interface CheckedToken {
  readonly offer: Offer
  /** The addresses to join through, starting with the one that answered. */
  readonly addresses: readonly MultiaddrText[]
  /** Uses the token, and returns the offer with its secrets. Throws like `checkToken`. */
  redeem(): Promise<Offer & { readonly secret: string }>
}

const UNKNOWN = 'it does not know this invitation'

/** Asks the inviting peer whether the owner of `privateKey` may join. Throws TOKEN_REFUSED, INVITER_UNREACHABLE. */
export async function checkToken(
  token: string,
  privateKey: PrivateKey,
  clock: Pick<Clock, 'now'>,
): Promise<CheckedToken> {
  const { peer, expiresAt, addresses } = parseToken(token)
  const client = await joinClient(privateKey)
  const ask = async (candidates: readonly MultiaddrText[], redeems: boolean) => {
    const call = {
      peer,
      invitation: idOf(hashOf(token)),
      message: encodeMessage({ token, redeems, copiesUsers: true }),
    }
    const answer = await firstAnswer(client, candidates, call)
    if ('reply' in answer) return { address: answer.address, offer: offerIn(answer, peer) }
    // The clock of the inviting peer decides, so this machine's clock only counts if that peer gives no answer.
    if (clock.now() >= expiresAt) throw expired(expiresAt)
    // An address may lead to another peer, so that answer is only believed if all addresses give it.
    if (answer.attempts.some(({ error }) => error !== UNKNOWN))
      throw new ClusterError('INVITER_UNREACHABLE', { peer, attempts: answer.attempts })
    throw new ClusterError('TOKEN_REFUSED', {
      reason: 'unknown',
      why: `the peer at ${candidates.join(', ')} does not know it: it was altered, or the inviting peer has left its cluster or lost its data`,
    })
  }
  const { address, offer } = await ask(addresses, false)
  const own = [...new Set([address, ...addresses])].map((each) => withPeerId(each, peer))
  return {
    offer,
    addresses: [...own, ...usableFrom(offer.members, address)],
    async redeem() {
      const { secret, ...rest } = (await ask([address], true)).offer
      if (secret === undefined) throw unusable(peer, address, 'its reply has no secret')
      return { ...rest, secret }
    },
  }
}

interface Answer {
  readonly address: MultiaddrText
  readonly reply: Uint8Array
}

/** Calls all addresses at once, since some may never answer. */
async function firstAnswer(
  client: JoinClient,
  addresses: readonly MultiaddrText[],
  call: Omit<Parameters<JoinClient>[0], 'address'>,
): Promise<Answer | { readonly attempts: { address: string; error: string }[] }> {
  const done = new AbortController()
  try {
    return await Promise.any(
      addresses.map(async (address) => {
        const reply = await client({ ...call, address, signal: done.signal })
        if (reply === undefined) throw new Error(UNKNOWN)
        return { address, reply }
      }),
    )
  } catch (err) {
    if (!(err instanceof AggregateError)) throw err
    return { attempts: addresses.map((address, index) => ({ address, error: errorText(err.errors[index]) })) }
  } finally {
    done.abort()
  }
}

const unusable = (peer: string, address: MultiaddrText, error: string) =>
  new ClusterError('INVITER_UNREACHABLE', { peer, attempts: [{ address, error }] })

function offerIn({ address, reply }: Answer, peer: string): Offer {
  const decoded = decodeMessage(joinReply, reply) ?? { failed: 'its reply is malformed' }
  if ('refused' in decoded) throw new ClusterError('TOKEN_REFUSED', decoded.refused)
  if ('failed' in decoded) throw unusable(peer, address, decoded.failed)
  return decoded.offer
}
