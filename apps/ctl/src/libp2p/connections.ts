import type { Duplex } from 'node:stream'
import { type AbortOptions, errorText } from '@cluster/interface'
import type { Libp2pDialer } from '@cluster/rest-api/libp2p'
import { systemClock } from '@cluster/runtime'
import { ClientError } from '../client-error.ts'

const SECRET_BYTES = 32

/** Parses the value of `--secret`. Returns undefined for an empty string. Throws ClientError. */
export function parseSecret(text = ''): Uint8Array | undefined {
  const invalid = /[^0-9a-f]/iu.exec(text)?.[0]
  if (invalid !== undefined) {
    const codePoint = (invalid.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')
    throw new ClientError('parsing secret', `encoding/hex: invalid byte: U+${codePoint} '${invalid}'`)
  }
  if (text.length % 2 === 1) throw new ClientError('parsing secret', 'encoding/hex: odd length hex string')
  return text === '' ? undefined : Buffer.from(text, 'hex')
}

/** The secret from the environment, without the whitespace and quotes that env files can leave around it. */
export const secretOf = ({ CLUSTER_SECRET }: NodeJS.ProcessEnv): string | undefined =>
  CLUSTER_SECRET?.replace(/^["'\s]+|["'\s]+$/g, '')

/**
 * Matches the connection errors that are unrelated to the cluster secret. They either occur before the handshake, or
 * report that the remote peer's ID differs from the ID in the dialed address.
 */
const UNRELATED_TO_SECRET = /ECONNREFUSED|EHOST|ENET|ENOTFOUND|EAI_|DNS|valid addresses|identity/

/** Adds a hint about the secret. With a wrong secret, libp2p only reports a protocol error or a timeout. */
function withHint(err: unknown, hasSecret: boolean): unknown {
  const text = errorText(err)
  if (UNRELATED_TO_SECRET.test(text)) return err
  const hint = hasSecret
    ? 'does CLUSTER_SECRET match the secret of the cluster?'
    : 'if the cluster has a secret, set CLUSTER_SECRET'
  return new Error(`${text}: ${hint}`)
}

/** Opens streams to peers. The libp2p host is loaded and started lazily, for the first stream. */
export class Libp2pConnections {
  readonly #secret: Uint8Array | undefined
  #dialer: Promise<Libp2pDialer> | undefined

  constructor(secret: Uint8Array | undefined) {
    if (secret !== undefined && secret.length !== SECRET_BYTES)
      throw new ClientError('parsing secret', `expected ${SECRET_BYTES} bytes, got ${secret.length}`)
    this.#secret = secret
  }

  readonly open = async (address: string, options?: AbortOptions): Promise<Duplex> => {
    this.#dialer ??= import('./dialer.ts').then(({ createDialer }) => createDialer(systemClock, this.#secret))
    const dialer = await this.#dialer
    return dialer.open(address, options).catch((err: unknown) => {
      throw withHint(err, this.#secret !== undefined)
    })
  }

  /** Stops the libp2p host, which would otherwise keep the process running. */
  async close(): Promise<void> {
    // Ignore a failure to start the host, because that error has already been thrown to the caller.
    const dialer = await this.#dialer?.catch(() => undefined)
    await dialer?.close()
  }
}
