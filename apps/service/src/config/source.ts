import { ClusterError, errorText, formatGoDuration } from '@cluster/interface'
import { type GetResponse, get } from '@cluster/runtime/http'
import { decodeLossy, publicUrl } from '@cluster/runtime/text'

/**
 * Timeout for fetching a remote configuration. It is short because the peer does not react to signals during the fetch.
 */
const TIMEOUT_MS = 30_000
const BYTES_MAX = 1 << 20

/** Fetches a remote configuration, following redirects. Throws CONFIG_UNREACHABLE, CONFIG_INVALID, or `stop`'s reason. */
export async function fetchSource(source: string, timeoutMs = TIMEOUT_MS, stop?: AbortSignal): Promise<Uint8Array> {
  const url = publicUrl(source)
  const signal = AbortSignal.timeout(timeoutMs)
  const unreachable = (cause: unknown) => {
    stop?.throwIfAborted()
    const why = signal.aborted ? `no complete response within ${formatGoDuration(timeoutMs)}` : errorText(cause)
    return new ClusterError('CONFIG_UNREACHABLE', { url, why }, { cause })
  }
  using response = await get(source, { signal: AbortSignal.any([signal, stop ?? signal]) }).catch((err: unknown) => {
    throw unreachable(err)
  })
  const body = await headOf(response).catch((err: unknown) => {
    throw unreachable(err)
  })
  if (response.status < 300 && body.length > BYTES_MAX)
    throw new ClusterError('CONFIG_INVALID', { file: url, problems: ['it is larger than 1 MiB'] })
  if (response.status < 300) return body
  const why = `unsuccessful request (${response.status})${response.via}: ${decodeLossy(body).trim().slice(0, 200)}`
  // A proxy's 407 says nothing about the configuration.
  throw response.status >= 500 || response.status === 407
    ? new ClusterError('CONFIG_UNREACHABLE', { url, why })
    : new ClusterError('CONFIG_INVALID', { file: url, problems: [why] })
}

/** Reads a body until it ends or exceeds the size limit. */
async function headOf({ body }: GetResponse): Promise<Uint8Array> {
  const chunks: Uint8Array[] = []
  let size = 0
  for await (const chunk of body) {
    chunks.push(chunk)
    size += chunk.length
    if (size > BYTES_MAX) break
  }
  return new Uint8Array(Buffer.concat(chunks))
}
