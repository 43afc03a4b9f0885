import { ERROR_DATA } from '@cluster/interface'
import * as z from 'zod'

export const joinRequest = z.object({
  token: z.string(),
  /** Without it, the token is only checked, and the reply has no secrets. */
  redeems: z.boolean(),
  /** Always true. Without it, an inviting peer of release 2.0.0 offers no users and webhooks. */
  copiesUsers: z.boolean().optional(),
})

const offer = z.object({
  /** The fingerprint of the cluster secret. */
  fingerprint: z.string(),
  secret: z.string().optional(),
  /** The shared settings as JSON, by key. */
  settings: z.record(z.string(), z.string()),
  /** Addresses of other members, through which the peer can join if the inviting peer is down by then. */
  members: z.array(z.string()),
  hasUsers: z.boolean(),
  /** Whether the new peer has used this token before. */
  isRepeated: z.boolean().optional(),
  /** Whether the cluster lists the new peer already. Releases up to 2.0.0 do not say. */
  isMember: z.boolean().optional(),
  /** Whether the cluster keeps out an IPFS node that serves strangers. Only set when a token is checked. */
  isPrivate: z.boolean().optional(),
  /** Set if redeeming the token yields the users. Nobody reads its items, but release 2.0.0 expects this name and type. */
  openApis: z.array(z.string()).optional(),
  /** The inviting peer's kind of IPFS node. A later release may send an unknown kind. */
  ipfs: z.enum(['kubo', 'embedded']).optional().catch(undefined),
})
export type Offer = z.infer<typeof offer>

export const joinReply = z.union([
  z.object({ offer }),
  z.object({ refused: ERROR_DATA.TOKEN_REFUSED }),
  /** The token may still be good. */
  z.object({ failed: z.string() }),
])
export type JoinReply = z.infer<typeof joinReply>

export const encodeMessage = (message: z.infer<typeof joinRequest> | JoinReply): Uint8Array =>
  Buffer.from(JSON.stringify(message))

/** Returns undefined for an invalid message. The parser's error is dropped, because it would quote a secret. */
export function decodeMessage<T>(schema: z.ZodType<T>, bytes: Uint8Array): T | undefined {
  try {
    return schema.parse(JSON.parse(Buffer.from(bytes).toString()))
  } catch {
    return undefined
  }
}
