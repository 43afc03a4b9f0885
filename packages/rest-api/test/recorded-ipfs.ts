import { createServer } from 'node:http'
import { type AddedOutput, type ClusterApi, ClusterError, type Pin, pinOf } from '@cluster/interface'
import type { Recording } from './recorded-api.ts'
import { fakeApi } from './server-for-test.ts'

interface ProxyLine {
  Keys?: Record<string, { Type: string }>
  Pins?: string[]
  Cid?: string | { '/': string }
  Type?: string
  Key?: { '/': string }
  Message?: string
  RepoSize?: number
  StorageMax?: number
  Name?: string
  Hash?: string
  Bytes?: number
  Size?: string
}

const linesOf = (body: string): ProxyLine[] =>
  body
    .split('\n')
    .filter((line) => line !== '')
    .flatMap((line) => JSON.parse(line))

const outputOf = ({ Name = '', Hash, Bytes, Size }: ProxyLine): AddedOutput => ({
  name: Name,
  cid: Hash,
  bytes: Bytes === undefined ? undefined : BigInt(Bytes),
  size: Size === undefined ? undefined : BigInt(Size),
  allocations: undefined,
})

const pinsOf = (answers: readonly ProxyLine[]): Pin[] =>
  answers.flatMap(({ Keys, Cid, Type }) => {
    if (Keys !== undefined) return Object.keys(Keys).map((cid) => pinOf(cid))
    return typeof Cid === 'string' ? [pinOf(Cid, { mode: Type === 'direct' ? 'direct' : 'recursive' })] : []
  })

const consume = async (source: AsyncIterable<unknown>) => {
  for await (const item of source) {
    if (item !== null && typeof item === 'object' && 'content' in item)
      await consume(item.content as AsyncIterable<unknown>)
  }
}

/**
 * Builds a fake ClusterApi from a recorded response of Go's IPFS proxy. The fake returns the data that appears in that
 * response.
 */
export const clusterBehind = ({ response }: Recording): ClusterApi => {
  const { status, body, trailers } = response
  const isClusters = response.headers.some(([name, value]) => name === 'Server' && value.startsWith('ipfs-cluster'))
  const answers = isClusters ? linesOf(body) : []
  const [first] = answers
  const failure =
    status >= 400 && isClusters
      ? new Error(first?.Message ?? JSON.parse(body).message)
      : trailers[0] && new ClusterError('INTERNAL', { why: trailers[0][1] })
  const orFail = <T>(value: T): T => {
    if (failure) throw failure
    return value
  }
  const api: Partial<ClusterApi> = {
    version: () => '1.1.6',
    pinPath: async (path) => orFail(pinOf(/^\/ipfs\/([^/]+)$/.exec(path)?.[1] ?? first?.Pins?.at(-1) ?? '')),
    unpinPath: async (path) => {
      if (failure) throw new ClusterError('PIN_NOT_FOUND', { cid: path })
      return pinOf(first?.Pins?.[0] ?? '')
    },
    resolve: async () => first?.Pins?.[0] ?? '',
    unpin: async (cid) => pinOf(cid),
    status: async (cid) => {
      const holder = fakeApi()
      await holder.pin(pinOf(cid))
      return holder.status(cid)
    },
    pin: async (pin) => pin,
    pinGet: async (cid) => {
      if (failure) throw new ClusterError('PIN_NOT_FOUND', { cid })
      return pinsOf(answers).find((pin) => pin.cid === cid) ?? pinOf(cid)
    },
    pins: async function* () {
      yield pinsOf(answers)
    },
    add: async function* (sources) {
      await consume(sources)
      if (status === 200) for (const reply of answers) yield outputOf(reply)
      orFail(undefined)
    },
    repoStat: async () => ({ repoSize: BigInt(first?.RepoSize ?? 0), storageMax: BigInt(first?.StorageMax ?? 0) }),
    repoGc: async () => [
      { peer: '', peername: '', keys: answers.map(({ Key }) => ({ key: Key?.['/'], error: '' })), more: 0, error: '' },
    ],
  }
  // Other methods are missing, so calling one fails the test.
  return api as ClusterApi
}

const VARY = 'Origin, Access-Control-Request-Method, Access-Control-Request-Headers'

/**
 * Creates a fake IPFS daemon. It answers CORS preflight and `version` requests with Kubo's headers, and replays the
 * recording for other requests. If the proxy intercepts `dag/put` or `block/put`, the daemon returns the lines of the
 * recorded response body.
 */
export const daemonBehind = (current: () => Recording) =>
  createServer((req, res) => {
    const { response, request } = current()
    req.resume()
    const exposed = ['Access-Control-Expose-Headers', 'X-Stream-Output, X-Chunked-Output, X-Content-Length']
    if (req.method === 'OPTIONS' && request.method !== 'OPTIONS') return void res.writeHead(204, ['Vary', VARY]).end()
    if (req.url === '/api/v0/version' && request.path !== '/api/v0/version')
      return void res.writeHead(200, exposed).end()
    const headers = response.headers.filter(([name]) => name !== 'Transfer-Encoding').flat()
    res.writeHead(response.status, headers).end(req.method === 'HEAD' ? '' : response.body)
  })
