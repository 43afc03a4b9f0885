import { createClient, createFetchTransport, RestError, type Transport } from '@cluster/rest-api/client'
import { signal } from '@preact/signals'
import { Liveness } from './liveness.ts'

/** The API is at the page's parent path, even behind a reverse proxy with a path prefix. */
export const API = new URL('..', document.baseURI)

/** Request timeout. It is generous because a write may have to wait for a leader election. */
const TIMEOUT_MS = 60_000

/** A reverse proxy responds with these in place of a peer that is down. */
const GATEWAY_ERRORS = [502, 503, 504]

async function probe(signal: AbortSignal): Promise<boolean> {
  const ask = (credentials: RequestCredentials) =>
    fetch(new URL('health', API), { credentials, cache: 'no-store', redirect: 'manual', signal })
  // Without credentials, a request does not wait for one of the six connections that slow requests may hold. But a
  // proxy may insist on a client certificate.
  const { status } = await ask('omit').catch(() => ask('same-origin'))
  return !GATEWAY_ERRORS.includes(status)
}

export const liveness = new Liveness(probe, () => document.hidden)
/** Whether the peer that serves this dashboard is unreachable. */
export const { isUnreachable } = liveness
/** Whether the API has asked for credentials. */
export const needsLogin = signal(false)

export const isSuspension = (err: unknown): boolean => err instanceof RestError && err.code === 'ACCOUNT_SUSPENDED'

let loggedInAt = Number.NEGATIVE_INFINITY

/** Call this once the browser has a session cookie. */
export const loggedIn = (): void => {
  loggedInAt = performance.now()
  needsLogin.value = false
}

const fetchTransport = createFetchTransport()

/** Adds the header that suppresses the browser's native Basic Auth prompt. */
export const withoutAuthPrompt: Transport = (request) =>
  fetchTransport({ ...request, headers: { ...request.headers, 'x-requested-with': 'dashboard' } })

const transport: Transport = async (request) => {
  const sentAt = performance.now()
  try {
    const response = await withoutAuthPrompt(request)
    if (GATEWAY_ERRORS.includes(response.status)) void liveness.check()
    else liveness.heard()
    // Ignore a 401 for a request that was sent before the login.
    if (response.status === 401 && sentAt > loggedInAt) needsLogin.value = true
    return response
  } catch (err) {
    if (!request.signal?.aborted) isUnreachable.value = true
    throw err
  }
}

export const server = createClient({ host: API.href, transport, timeoutMs: TIMEOUT_MS })

/** A client with which an administrator acts as an account. */
export const serverAs = (account: string) => createClient({ host: API.href, transport, timeoutMs: TIMEOUT_MS, account })

/** A client without a timeout: a drain or a removal may take hours, and a peer check minutes. */
export const longRunningClient = createClient({ host: API.href, transport })
