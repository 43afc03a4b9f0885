import { type ClusterApi, ClusterError } from '@cluster/interface'
import type { Codec, Route } from '@cluster/interface/api'
import { parseJson, ROUTES, type RouteName } from '@cluster/interface/api'

export interface Recording {
  name: string
  cluster: string
  request: {
    method: string
    path: string
    headers: [string, string][]
    body?: string
    body_base64?: string
    body_gzip_base64?: string
    over?: string
  }
  response: { status: number; headers: [string, string][]; body: string; trailers: [string, string][] }
}

const patternOf = (path: string): RegExp =>
  new RegExp(
    `^${path
      .replace('*', '.+')
      .replace(/:namespace/g, '(ipfs|ipns|ipld)')
      .replace(/:\w+/g, '[^/]+')}$`,
  )

export const routeNameOf = ({ method, path }: Recording['request']): RouteName | undefined => {
  const plain = path.split('?', 1)[0] ?? ''
  const entry = Object.entries<Route>(ROUTES).find(
    ([, route]) => route.method === method && patternOf(route.path).test(plain),
  )
  return entry?.[0] as RouteName | undefined // a key of ROUTES
}

const routeOf = (request: Recording['request']): Route | undefined => {
  const name = routeNameOf(request)
  return name === undefined ? undefined : ROUTES[name]
}

const errorOf = (recording: Recording): Error | undefined => {
  const { status, body, trailers } = recording.response
  const trailer = trailers.map(([, value]) => value).find((value) => value !== '')
  if (trailer !== undefined) return new ClusterError('INTERNAL', { why: trailer })
  if (status === 404) return new ClusterError('PIN_NOT_FOUND', { cid: '' })
  return status >= 400 ? new ClusterError('INTERNAL', { why: JSON.parse(body).message }) : undefined
}

const linesOf = (body: string): unknown[] =>
  body
    .split('\n')
    .filter((line) => line !== '')
    .flatMap((line) => parseJson(line))

async function* listWith(values: readonly unknown[], error: Error | undefined) {
  if (values.length > 0) yield values
  if (error !== undefined) throw error
}

/** Wraps the recorded values and error in an object that can be both iterated and awaited. */
const resultOf = (values: readonly unknown[], error: Error | undefined) => {
  const [first] = values
  const iterate = async function* () {
    yield* values
    if (error !== undefined) throw error
  }
  const promise = error === undefined ? Promise.resolve(first) : Promise.reject(error)
  promise.catch(() => undefined)
  return Object.assign(promise, { [Symbol.asyncIterator]: iterate })
}

const IN_LISTS = new Set<string | symbol>(['pins', 'statusAll', 'recoverAll'])
const SYNC = new Set<string | symbol>(['version', 'alerts', 'bandwidth', 'metrics', 'metricNames', 'peerStatus'])

const consume = async (source: AsyncIterable<unknown>) => {
  for await (const item of source) {
    if (item !== null && typeof item === 'object' && 'content' in item)
      await consume(item.content as AsyncIterable<unknown>)
  }
}

/** Consumes the whole upload, as a real add does, and then yields the recorded result. */
async function* afterUpload(source: AsyncIterable<unknown>, result: AsyncIterable<unknown>) {
  await consume(source)
  yield* result
}

/**
 * Creates a fake ClusterApi from a recording. Every method returns the result that the Go cluster gave in that
 * recording.
 */
export const recordedApi = (recording: Recording): ClusterApi => {
  const codec: Codec<unknown> | undefined = (() => {
    const answer = routeOf(recording.request)?.answer
    return answer !== undefined && 'codec' in answer ? answer.codec : undefined
  })()
  const { body, status } = recording.response
  const answer = routeOf(recording.request)?.answer
  const wholeList = answer?.kind === 'one'
  const json = status >= 300 ? [] : wholeList && body !== '' ? [parseJson(body)] : linesOf(body)
  const values = codec === undefined ? [] : json.map((value) => codec.decode(value))
  let calls = 0
  return new Proxy({} as ClusterApi, {
    get: (_target, method) => {
      if (method === 'stateAge') return () => ({ appliedIndex: 1, ageMs: 0 })
      return (source: AsyncIterable<unknown>) => {
        // A request with `cids=` calls `status` once per CID, so each call gets the next recorded value.
        const remaining = method === 'status' ? values.slice(calls++) : values
        const error = errorOf(recording)
        if (SYNC.has(method)) return remaining[0]
        if (IN_LISTS.has(method)) return listWith(remaining, error)
        const result = resultOf(remaining, error)
        if (method !== 'add' && method !== 'addCar') return result
        return afterUpload(source, result as AsyncIterable<unknown>)
      }
    },
  })
}
