import type { Duplex } from 'node:stream'
import { type AbortOptions, errorText } from '@cluster/interface'
import type { Libp2pDialer } from '@cluster/rest-api/libp2p'
import { systemClock } from '@cluster/runtime'
import { ClientError } from '../client-error.ts'

const SECRET_BYTES = 32

/** Reads the value of `--secret`. Undefined for an empty text. Throws ClientError. */
export function parseSecret(text = ''): Uint8Array | undefined {
  const wrong = /[^0-9a-f]/iu.exec(text)?.[0]
  if (wrong !== undefined) {
    const codePoint = (wrong.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')
    throw new ClientError('parsing secret', `encoding/hex: invalid byte: U+${codePoint} '${wrong}'`)
  }
  if (text.length % 2 === 1) throw new ClientError('parsing secret', 'encoding/hex: odd length hex string')
  return text === '' ? undefined : Buffer.from(text, 'hex')
}

/** The secret in the environment, without white space and quotation marks, which come from files with variables. */
export const secretOf = ({ CLUSTER_SECRET }: NodeJS.ProcessEnv): string | undefined =>
  CLUSTER_SECRET?.replace(/^["'\s]+|["'\s]+$/g, '')

/** Errors that a wrong secret cannot cause: they come before the encryption, or the host has another id than its address. */
const NOT_OF_SECRET = /ECONNREFUSED|EHOST|ENET|ENOTFOUND|EAI_|DNS|valid addresses|identity/

/** Without the right secret, libp2p only says that it did not understand the other side, or waits until the time is up. */
function withHint(err: unknown, hasSecret: boolean): unknown {
  const text = errorText(err)
  if (NOT_OF_SECRET.test(text)) return err
  const hint = hasSecret
    ? 'is CLUSTER_SECRET that of its cluster?'
    : 'does its cluster have a secret? Set CLUSTER_SECRET'
  return new Error(`${text}: ${hint}`)
}

/** Opens streams to peers. The libp2p host is loaded and started only for the first stream. */
export class Libp2pConnections {
  readonly #secret: Uint8Array | undefined
  #dialer: Promise<Libp2pDialer> | undefined

  constructor(secret: Uint8Array | undefined) {
    if (secret !== undefined && secret.length !== SECRET_BYTES)
      throw new ClientError('parsing secret', `it has ${secret.length} bytes, a cluster secret ${SECRET_BYTES}`)
    this.#secret = secret
  }

  readonly open = async (address: string, options?: AbortOptions): Promise<Duplex> => {
    this.#dialer ??= import('./dialer.ts').then(({ createDialer }) => createDialer(systemClock, this.#secret))
    const dialer = await this.#dialer
    return dialer.open(address, options).catch((err: unknown) => {
      throw withHint(err, this.#secret !== undefined)
    })
  }

  /** Stops the host. Otherwise it would keep the process running. */
  async close(): Promise<void> {
    // If the host could not start, the caller has already got the error.
    const dialer = await this.#dialer?.catch(() => undefined)
    await dialer?.close()
  }
}
