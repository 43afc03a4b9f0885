import querystring from 'node:querystring'
import { ClusterError, decodeLossy, errorText, formatGoDuration } from '@cluster/interface'

/** Milliseconds. This is short, because a peer that waits here does not react to signals. */
const TIMEOUT_MS = 30_000

/** The URL without user and password, for messages. */
export const publicUrl = (url: string): string => url.replace(/^([a-z]+:\/\/)[^/?#]*@/i, '$1')

/** The Authorization header for the user and password in a URL. `fetch` does not accept them in the URL. */
function authorizationOf(url: string): Record<string, string> {
  const { username = '', password = '' } = URL.parse(url) ?? {}
  if (username === '' && password === '') return {}
  const user = `${querystring.unescape(username)}:${querystring.unescape(password)}`
  return { authorization: `Basic ${Buffer.from(user).toString('base64')}` }
}

/** Fetches the content of a remote configuration. Redirects are followed. Throws CONFIG_UNREACHABLE, CONFIG_INVALID. */
export async function fetchSource(source: string, timeoutMs = TIMEOUT_MS): Promise<Uint8Array> {
  const url = publicUrl(source)
  const signal = AbortSignal.timeout(timeoutMs)
  const unreachable = (err: unknown) => {
    const cause = err instanceof Error && err.cause !== undefined ? err.cause : err
    const why = signal.aborted ? `no whole answer within ${formatGoDuration(timeoutMs)}` : errorText(cause)
    return new ClusterError('CONFIG_UNREACHABLE', { url, why }, { cause })
  }
  const answer = await fetch(url, { signal, headers: authorizationOf(source) }).catch((err: unknown) => {
    throw unreachable(err)
  })
  const whole = await answer.arrayBuffer().catch((err: unknown) => {
    throw unreachable(err)
  })
  const body = new Uint8Array(whole)
  if (answer.status < 300) return body
  const why = `unsuccessful request (${answer.status}): ${decodeLossy(body).trim().slice(0, 200)}`
  throw answer.status >= 500
    ? new ClusterError('CONFIG_UNREACHABLE', { url, why })
    : new ClusterError('CONFIG_INVALID', { file: url, problems: [why] })
}
