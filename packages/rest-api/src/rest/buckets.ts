import { posix } from 'node:path'
import {
  type AccountBucket,
  type AccountView,
  type BucketApi,
  badRequest,
  type Operations,
  SCOPES,
} from '@cluster/interface'
import { ROUTES } from '@cluster/interface/api'
import { inParallel } from '@cluster/runtime/parallel'
import { CONTENT_TYPES } from '../contract/content-types.ts'
import type { RestRequest } from '../http/rest-request.ts'
import { notImplemented, type ServedCluster } from '../http/served-cluster.ts'
import type { Adapters } from './adapter-types.ts'
import { optionsOf } from './options.ts'

/** Each account's list waits for the leader's last write. Concurrent ones share that wait. */
const PARALLEL = 64

const bucketOf = ({ params }: RestRequest): string => params.bucket ?? ''

/** Adapters for the buckets of `view`. Without a view, they serve an administrator, who can list those of all accounts. */
export function bucketAdapters(cluster: ServedCluster, api: Operations, view: AccountView | undefined) {
  const own = (): BucketApi => {
    if (view !== undefined) return view.buckets
    throw badRequest('each account has its own buckets: select one with --account, or the header X-Cluster-Account')
  }
  const objectOf = (request: RestRequest) => {
    const { key } = optionsOf(ROUTES.object, request.query)
    if (key === undefined) throw badRequest('parameter key is required')
    return own().object({ bucket: bucketOf(request), key }, { signal: request.signal })
  }
  return {
    buckets: async ({ signal }) => {
      const accounts = view ? [await view.requests.account({ signal })] : await api.accounts.list({ signal })
      const lists: AccountBucket[][] = []
      await inParallel(accounts.entries(), PARALLEL, async ([at, { name: account }]) => {
        const { buckets } = view ?? cluster.viewOf?.(account, SCOPES) ?? notImplemented('viewOf')
        lists[at] = (await buckets.list({ signal })).map((bucket) => ({ ...bucket, account }))
      })
      return lists.flat()
    },
    objects: (request) =>
      own().objects(bucketOf(request), optionsOf(ROUTES.objects, request.query), { signal: request.signal }),
    object: objectOf,
    objectContent: async (request) => {
      const object = await objectOf(request)
      return {
        name: posix.basename(object.key) || object.cid,
        type: CONTENT_TYPES.file,
        etag: `"${object.cid}"`,
        size: object.size,
        read: (range) => own().read(object, range, { signal: request.signal }),
      }
    },
  } satisfies Partial<Adapters>
}
