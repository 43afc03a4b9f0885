import querystring from 'node:querystring'
import { ClusterError, decodeLossy, errorText, formatGoDuration, publicUrl } from '@cluster/interface'

/**
 * Timeout for fetching a remote configuration. It is short because the peer does not react to signals during the fetch.
 */
const TIMEOUT_MS = 30_000

/** Builds an Authorization header from the credentials in a URL, because `fetch` rejects URLs that contain them. */
function authorizationOf(url: string): Record<string, string> {
  const { username = '', password = '' } = URL.parse(url) ?? {}
  if (username === '' && password === '') return {}
  const user = `${querystring.unescape(username)}:${querystring.unescape(password)}`
  return { authorization: `Basic ${Buffer.from(user).toString('base64')}` }
}

/** Fetches a remote configuration, following redirects. Throws CONFIG_UNREACHABLE, CONFIG_INVALID. */
export async function fetchSource(source: string, timeoutMs = TIMEOUT_MS): Promise<Uint8Array> {
  const url = publicUrl(source)
  const signal = AbortSignal.timeout(timeoutMs)
  const unreachable = (err: unknown) => {
    const cause = err instanceof Error && err.cause !== undefined ? err.cause : err
    const why = signal.aborted ? `no complete response within ${formatGoDuration(timeoutMs)}` : errorText(cause)
    return new ClusterError('CONFIG_UNREACHABLE', { url, why }, { cause })
  }
  const target = source.replace(/^([a-z]+:\/\/)[^/?#]*@/i, '$1')
  const response = await fetch(target, { signal, headers: authorizationOf(source) }).catch((err: unknown) => {
    throw unreachable(err)
  })
  const buffer = await response.arrayBuffer().catch((err: unknown) => {
    throw unreachable(err)
  })
  const body = new Uint8Array(buffer)
  if (response.status < 300) return body
  const why = `unsuccessful request (${response.status}): ${decodeLossy(body).trim().slice(0, 200)}`
  throw response.status >= 500
    ? new ClusterError('CONFIG_UNREACHABLE', { url, why })
    : new ClusterError('CONFIG_INVALID', { file: url, problems: [why] })
}
