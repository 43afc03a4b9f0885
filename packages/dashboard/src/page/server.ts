import { createClient, createFetchTransport, type Transport } from '@cluster/rest-api/client'
import { effect, signal } from '@preact/signals'
import { recall, remember } from './storage.ts'

/** The API is in the folder above the page, also behind a proxy that has the peer below a path. */
export const API = new URL('..', document.baseURI)

/** Milliseconds for a request with its answer. A write may have to wait for a new leader. */
const LIMIT_MS = 60_000

/** Whether the peer gives no answer at all. */
export const isAway = signal(false)
/** Whether the API has asked for credentials. */
export const needsLogin = signal(false)
/** Whether a user has logged in, and may log out. */
export const hasLogin = signal(recall('login') === 'yes')
effect(() => remember('login', hasLogin.value ? 'yes' : ''))

let loggedInAt = Number.NEGATIVE_INFINITY

/** The browser has a cookie now. */
export const loggedIn = (): void => {
  loggedInAt = performance.now()
  hasLogin.value = true
  needsLogin.value = false
}

const fetching = createFetchTransport()

/** Without this header a browser asks for a password in a window of its own. */
export const quietly: Transport = (request) =>
  fetching({ ...request, headers: { ...request.headers, 'x-requested-with': 'dashboard' } })

const transport: Transport = async (request) => {
  const sentAt = performance.now()
  try {
    const answer = await quietly(request)
    isAway.value = false
    // A 401 for a request from before the login is out of date.
    if (answer.status === 401 && sentAt > loggedInAt) needsLogin.value = true
    return answer
  } catch (err) {
    if (!request.signal?.aborted || request.signal.reason?.name === 'TimeoutError') isAway.value = true
    throw err
  }
}

export const server = createClient({ host: API.href, transport, timeoutMs: LIMIT_MS })

/** For requests that have no time limit: a drain or a removal may take hours, a peer check minutes. */
export const patientServer = createClient({ host: API.href, transport })
