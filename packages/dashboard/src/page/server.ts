import { createClient, createFetchTransport, RestError, type Transport } from '@cluster/rest-api/client'
import { signal } from '@preact/signals'

/** The API is at the page's parent path, even behind a reverse proxy with a path prefix. */
export const API = new URL('..', document.baseURI)

/** Request timeout. It is generous because a write may have to wait for a leader election. */
const TIMEOUT_MS = 60_000

/** Whether the peer that serves this dashboard is unreachable. */
export const isUnreachable = signal(false)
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
    isUnreachable.value = false
    // Ignore a 401 for a request that was sent before the login.
    if (response.status === 401 && sentAt > loggedInAt) needsLogin.value = true
    return response
  } catch (err) {
    if (!request.signal?.aborted || request.signal.reason?.name === 'TimeoutError') isUnreachable.value = true
    throw err
  }
}

export const server = createClient({ host: API.href, transport, timeoutMs: TIMEOUT_MS })

/** A client with which an administrator acts as an account. */
export const serverAs = (account: string) => createClient({ host: API.href, transport, timeoutMs: TIMEOUT_MS, account })

/** A client without a timeout: a drain or a removal may take hours, and a peer check minutes. */
export const longRunningClient = createClient({ host: API.href, transport })
