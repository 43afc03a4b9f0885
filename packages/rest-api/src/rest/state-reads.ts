import { type Clock, type ClusterApi, ClusterError } from '@cluster/interface'
import { setAge } from '../contract/age-headers.ts'
import { CONSISTENT } from '../contract/parameters.ts'
import type { RestRequest } from '../http/rest-request.ts'

const isConsistent = (request: RestRequest): boolean => {
  const text = request.query.get(CONSISTENT.name) || 'false'
  if (text !== 'true' && text !== 'false') {
    throw new ClusterError('BAD_REQUEST', { why: `parameter ${CONSISTENT.name} invalid` })
  }
  return text === 'true'
}

/** Calls `make` only when the iteration starts. A generator could do this, too, but it would make every item slower. */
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

/** Reads from the pinset of this peer. */
export interface StateReads {
  /** Waits until the pinset is as new as the request demands, then calls `read`. The headers of the answer have its age. */
  one<T>(request: RestRequest, read: () => Promise<T>): Promise<T>
  list<T>(request: RestRequest, read: () => AsyncIterable<T>): AsyncIterable<T>
}

export const createStateReads = (api: ClusterApi, clock: Clock): StateReads => {
  const catchUp = async (request: RestRequest): Promise<void> => {
    const asked = clock.monotonic()
    await api.readBarrier({ signal: request.signal })
    const { appliedIndex, ageMs = Number.POSITIVE_INFINITY } = api.stateAge()
    setAge(request, { appliedIndex, ageMs: Math.min(ageMs, clock.monotonic() - asked) })
  }
  /** The age is taken before the read, so that the answer is at least as new as its headers say. */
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
