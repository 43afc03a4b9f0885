import type { Operations } from '@cluster/interface'
import { type Clock, ClusterError } from '@cluster/interface'
import { CONSISTENT } from '@cluster/interface/api'
import { setAge } from '../contract/age-headers.ts'
import type { RestRequest } from '../http/rest-request.ts'

const isConsistent = (request: RestRequest): boolean => {
  const text = request.query.get(CONSISTENT.name) || 'false'
  if (text !== 'true' && text !== 'false') {
    throw new ClusterError('BAD_REQUEST', { why: `parameter ${CONSISTENT.name} invalid` })
  }
  return text === 'true'
}

/** Defers `make` until iteration starts. A generator would do the same, but adds overhead to every item. */
const deferred = <T>(make: () => Promise<AsyncIterable<T>>): AsyncIterable<T> => ({
  [Symbol.asyncIterator]: () => {
    let items: AsyncIterator<T> | undefined
    const first = async (): Promise<IteratorResult<T>> => {
      items = (await make())[Symbol.asyncIterator]()
      return items.next()
    }
    return {
      next: () => items?.next() ?? first(),
      return: async () => (await items?.return?.()) ?? { done: true, value: undefined },
    }
  },
})

/** Reads from the local pinset, with the consistency that the request asks for. */
export interface StateReads {
  /**
   * Runs `read`, and sets response headers that say how stale the local pinset is. If the request asks for a consistent
   * read, this method first waits for the read barrier.
   */
  one<T>(request: RestRequest, read: () => Promise<T>): Promise<T>
  list<T>(request: RestRequest, read: () => AsyncIterable<T>): AsyncIterable<T>
}

export const createStateReads = (api: Operations, clock: Clock): StateReads => {
  const catchUp = async (request: RestRequest): Promise<void> => {
    const startedAt = clock.monotonic()
    await api.readBarrier({ signal: request.signal })
    const { appliedIndex, ageMs = Number.POSITIVE_INFINITY } = api.stateAge()
    setAge(request, { appliedIndex, ageMs: Math.min(ageMs, clock.monotonic() - startedAt) })
  }
  /**
   * Sets the staleness headers, after waiting for the read barrier if `consistent` is set. Staleness is sampled before
   * the read, so the response is at least as fresh as its headers claim.
   */
  const prepare = (request: RestRequest, consistent: boolean): Promise<void> | undefined =>
    consistent ? catchUp(request) : void setAge(request, api.stateAge())
  return {
    one: (request, read) => prepare(request, isConsistent(request))?.then(read) ?? read(),
    list: (request, read) => {
      const consistent = isConsistent(request)
      return deferred(async () => {
        await prepare(request, consistent)
        return read()
      })
    },
  }
}
