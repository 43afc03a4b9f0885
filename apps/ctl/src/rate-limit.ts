import timers from 'node:timers/promises'
import { RestError, type Transport, type TransportRequest, type TransportResponse } from '@cluster/rest-api/client'

/** A rate is at least one request per second, so this much time always frees one. */
const PAUSE_MS = 1_000
/** After this many attempts, other clients of the account are using up its rate. */
const ATTEMPTS_MAX = 30

type Pause = (signal?: AbortSignal) => Promise<unknown>
const realPause: Pause = (signal) => timers.setTimeout(PAUSE_MS, undefined, { signal })

const isLimited = (response: TransportResponse): boolean => response.header('x-cluster-error') === 'RATE_LIMITED'

/**
 * Repeats the requests that exceed the account's rate. They wait in one queue, so that none starves. An upload cannot
 * be read twice: see `uploadWithinRate`.
 */
export function withinRate(transport: Transport, pause = realPause): Transport {
  let queue: Promise<unknown> = Promise.resolve()
  let waiting = 0
  const persist = async (request: TransportRequest): Promise<TransportResponse> => {
    for (let attempt = 1; ; attempt++) {
      const response = await transport(request)
      if (!isLimited(response) || attempt === ATTEMPTS_MAX) return response
      await Array.fromAsync(response.body)
      await pause(request.signal)
    }
  }
  return async (request) => {
    if (typeof request.body === 'object') return transport(request)
    if (waiting === 0) {
      const response = await transport(request)
      if (!isLimited(response)) return response
      await Array.fromAsync(response.body)
    }
    waiting++
    const turn = queue.then(() => persist(request)).finally(() => waiting--)
    // The caller gets the error from `turn`.
    queue = turn.catch(() => undefined)
    return turn
  }
}

/** Starts an upload again while it exceeds the account's rate. The peer refuses it before it changes anything. */
export async function* uploadWithinRate<T>(upload: () => AsyncIterable<T>, pause = realPause): AsyncGenerator<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return yield* upload()
    } catch (err) {
      if (!(err instanceof RestError && err.code === 'RATE_LIMITED') || attempt === ATTEMPTS_MAX) throw err
      await pause()
    }
  }
}
