import { ClusterError } from '@cluster/interface'
import type { ConnectionProtector, MultiaddrConnection } from '@libp2p/interface'
import { byteStream } from '@libp2p/utils'
import { assertConnection, BatchedConnection } from './batched-connection.ts'
import { fingerprintIn, fingerprintNonce, NONCE_BYTES, secretFingerprint } from './fingerprint-nonce.ts'
import { invitationIn } from './join-exchange.ts'
import { createXsalsa20 } from './xsalsa20.ts'

/** Default timeout for the nonce exchange. */
const NONCE_TIMEOUT_MS = 1_000

export interface PrivateNetworkOptions {
  nonceOf?: () => Uint8Array
  /** Called for an inbound connection from a peer with a different secret. The dialing side gets an error instead. */
  onStranger?: (connection: MultiaddrConnection, mismatch: ClusterError<'SECRET_MISMATCH'>) => void
  /** Takes over an inbound connection that asks for a join exchange. libp2p never gets such a connection. */
  onJoin?: ((connection: MultiaddrConnection, invitation: string) => Promise<void>) | undefined
}

/**
 * A libp2p private network (docs/internals/go/network.md#private-network): only peers with the 32-byte cluster secret can
 * connect. It replaces @libp2p/pnet, which used a quarter of the CPU time of a busy cluster. This version uses a native
 * cipher and decrypts incoming bytes in place.
 *
 * TypeScript peers also embed a fingerprint of their secret in the nonce. If the fingerprints differ, `protect` throws
 * SECRET_MISMATCH on both sides.
 */
export const privateNetwork = (
  secret: Uint8Array,
  options: PrivateNetworkOptions = {},
): (() => ConnectionProtector) => {
  const ours = secretFingerprint(secret)
  const { nonceOf = () => fingerprintNonce(ours), onStranger, onJoin } = options
  return () => ({
    async protect(connection, options = { signal: AbortSignal.timeout(NONCE_TIMEOUT_MS) }) {
      assertConnection(connection)
      const logger = connection.log.newScope('pnet')
      const localNonce = nonceOf()
      const bytes = byteStream(connection)
      const [remoteNonce] = await Promise.all([
        bytes.read({ bytes: NONCE_BYTES, ...options }),
        bytes.write(localNonce, options),
      ])
      const received = remoteNonce.slice()
      const invitation = connection.direction === 'inbound' ? invitationIn(received) : undefined
      if (invitation !== undefined) {
        await onJoin?.(bytes.unwrap(), invitation)
        throw new Error('a connection without the cluster secret ends after the join exchange')
      }
      const theirs = fingerprintIn(received)
      if (theirs !== undefined && theirs !== ours) {
        const mismatch = new ClusterError('SECRET_MISMATCH', { ours, theirs })
        if (connection.direction === 'inbound') onStranger?.(connection, mismatch)
        throw mismatch
      }
      const outgoing = createXsalsa20(localNonce, secret)
      const incoming = createXsalsa20(received, secret)
      return new BatchedConnection(bytes.unwrap(), logger, { outgoing, incoming })
    },
  })
}
